//go:build long

package legacy_test

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors/mysql/mysqltest"
)

var (
	duration = flag.Duration("duration", time.Minute, "how long the users write")
	pause    = flag.Duration("pause", 100*time.Millisecond, "mean time between two transactions of each user")
)

const usersPerSite = 3

// TestCrashSQL lets users write to both databases while the agents are killed. The variable SEED selects the
// users' random choices.
func TestCrashSQL(t *testing.T) {
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("SEED"), "1"), 10, 64)
	must(t, err)
	for _, c := range []setup{{flavor: mysqltest.MySQL, mode: "binlog"}, {flavor: mysqltest.MariaDB, mode: "binlog"}, {flavor: mysqltest.MySQL, mode: "poll"}} {
		t.Run(string(c.flavor)+"-"+c.mode, func(t *testing.T) {
			w, random := newWorld(t, c), rand.New(rand.NewPCG(seed, 0))
			h := newHistory(w)
			h.transact(w.old, random, "sales", func(x *transaction) {
				x.insert("customers", houseCustomer, map[string]string{"referrer_id": null})
				x.insert("products", houseProduct, map[string]string{})
			})
			w.await("the first rows", w.checkSynced)

			var users sync.WaitGroup
			defer users.Wait()
			deadline := time.Now().Add(*duration)
			for i := range uint64(2 * usersPerSite) {
				s := w.sites()[i%2]
				deletes := s.postgres || c.mode != "poll" // polling cannot see them
				users.Go(func() { h.work(s, rand.New(rand.NewPCG(seed, 1+i)), deletes, deadline) })
			}
			kills := w.killUntil(deadline, random)
			users.Wait()
			t.Logf("transactions: %v; %d agents killed", h.counts, kills)

			resolved := w.operate(h, random)
			t.Logf("equal after %v, including the operators' waits; holds resolved: %v", time.Since(deadline).Round(time.Second), resolved)
			h.verify(w)
			w.checkIdle()
			w.report()
		})
	}
}

// killUntil kills the agents in turn, and returns how often.
func (w *world) killUntil(deadline time.Time, random *rand.Rand) (kills int) {
	for ; ; kills++ {
		wait := time.Duration(2000+random.IntN(8000)) * time.Millisecond
		if time.Until(deadline) < wait {
			return kills
		}
		time.Sleep(wait)
		agent := w.sites()[kills%2].agent
		must(w.t, agent.Kill())
		agent.Start()
	}
}

// operate waits until the sites are in sync. Whenever nothing moves, it completes the deletes that are held for
// a reason that the history confirms, and decides the conflicts whose order is unknown.
// Any other hold stays, and fails the test. It counts the holds by reason.
func (w *world) operate(h *history, random *rand.Rand) map[string]int {
	const calm, slow, stuck = 4 * time.Second, 30 * time.Second, 90 * time.Second
	resolved, previous, changed := map[string]int{}, map[*site]dump{}, time.Now()
	for ; ; time.Sleep(time.Second) {
		for _, s := range w.sites() {
			d := s.dump()
			if len(diff(previous[s], d)) > 0 {
				changed = time.Now()
			}
			previous[s] = d
		}
		if time.Since(changed) < calm {
			continue
		}
		err := w.checkSynced()
		if err == nil {
			return resolved
		}
		if time.Since(changed) > stuck {
			h.explain(w, w.differingRows(previous))
			w.fail("the sites do not converge: %v", err)
		}
		if w.checkDrained() != nil {
			continue
		}
		for _, s := range w.sites() {
			holds := s.holds()
			if i := slices.IndexFunc(holds, func(held hold) bool { return held.Code == "conflict.ask" }); i >= 0 {
				s.agent.Entente("inbox", "resolve", holds[i].Code, "keep")
				resolved["unknown order"]++
				changed = time.Now()
				break
			}
			for _, held := range holds {
				label := previous[s].labelOf(held.System, held.Key)
				if !h.deleted[s.other][label] {
					continue
				}
				switch reason := h.reasonToHold(s, previous[s], label, held); {
				case reason != "":
					if h.transact(s, random, "deletes", func(x *transaction) { x.remove(held.System, label) }) {
						resolved[reason]++
					}
				case held.Code == "record.referenced" && time.Since(changed) > slow && !previous[s].refersTo(label):
					// The delete has waited for another held row, and its backoff can take five minutes.
					s.agent.Entente("inbox", "resolve", held.Code, "retry", "--record", held.System+":"+held.Record)
					resolved["retried"]++
				}
			}
		}
	}
}

// differingRows returns the labels of the rows that differ between the sites, those that are held first.
func (w *world) differingRows(dumps map[*site]dump) (labels []string) {
	for _, s := range w.sites() {
		for _, held := range s.holds() {
			labels = append(labels, dumps[s].labelOf(held.System, held.Key))
		}
	}
	for _, s := range w.sites() {
		for label, r := range dumps[s] {
			if !maps.Equal(r.values, dumps[s.other][label].values) {
				labels = append(labels, label)
			}
		}
	}
	return labels
}

// checkIdle fails the test if a database is written or an op is sent during some 20 polls. Only an agent's
// head is allowed, which follows the last change by up to 30 seconds, and which the other agent confirms.
func (w *world) checkIdle() {
	// An agent's last write removes its list of recent creates, up to a minute after the last create.
	for s, table := range map[*site]string{w.old: "entente_correlations", w.new: "entente.correlations"} {
		w.await("the last write of "+s.name, func() error {
			left, err := query(s.db, "SELECT 1 FROM %s WHERE owner LIKE '%%/recent'", table)
			if len(left) > 0 {
				return errors.New("recent creates are still listed")
			}
			return err
		})
	}
	state := func() string {
		position, err := query(w.old.db, "SHOW BINARY LOGS")
		must(w.t, err)
		versions := fmt.Sprint(position)
		for _, table := range []string{"customers", "products", "orders", "order_lines", "entente.correlations"} {
			rows, err := query(w.new.db, "SELECT count(*), sum(xmin::text::bigint) FROM %s", table)
			must(w.t, err)
			versions += fmt.Sprint(rows)
		}
		return versions
	}
	const head = "attestation_matched_timestamp_seconds"
	before, matched, sent := state(), map[*site]float64{}, map[*site]float64{}
	for _, s := range w.sites() {
		matched[s] = s.other.metric(head)
		sent[s] = s.metric("ops_sent_total")
	}
	time.Sleep(5 * time.Second)
	if after := state(); after != before {
		w.t.Errorf("the agents wrote while idle:\n%s\n%s", before, after)
	}
	for _, s := range w.sites() {
		switch n := s.metric("ops_sent_total") - sent[s]; {
		case n > 1:
			w.t.Errorf("%s sent %v ops while idle", s.name, n)
		case n == 1:
			w.await("proof that the op which "+s.name+" sent while idle is its head", func() error {
				if s.other.metric(head) == matched[s] {
					return errors.New("no new head has matched")
				}
				return nil
			})
			w.t.Logf("%s sent its head while idle", s.name)
		}
	}
}

func (w *world) report() {
	counts, sameID, other := map[string]int{}, 0, w.old.dump()
	for label, r := range w.new.dump() {
		if counts[r.table]++; other[label].id == r.id {
			sameID++
		}
	}
	w.t.Logf("equal rows: %v, of which %d have the same id on both sides; %v conflicts recorded", counts, sameID, w.new.metric("conflicts_open"))
}
