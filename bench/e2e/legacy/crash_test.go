//go:build long

package legacy_test

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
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
			c.brakes = "brakes: {create_in: none, create_out: none, change_in: none, change_out: none, delete_in: none, delete_out: none}"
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
			if err := problems(h.verify(w, w.new.dump())); err != nil {
				t.Error(err)
			}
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
// a reason that the history confirms. Any other hold stays, and fails the test. It counts the holds by code.
func (w *world) operate(h *history, random *rand.Rand) map[string]int {
	const calm, stuck = 4 * time.Second, 90 * time.Second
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
			w.fail("the sites do not converge: %v", err)
		}
		if w.checkDrained() != nil {
			continue
		}
		for _, s := range w.sites() {
			for _, held := range s.holds() {
				label := h.racedDelete(s, previous[s], held)
				if label != "" && h.transact(s, random, "deletes", func(x *transaction) { x.remove(held.System, label) }) {
					resolved[held.Code]++
				}
			}
		}
	}
}

// racedDelete returns the label of a held row if the other site deleted it without having seen all that users of s
// wrote to it, or while they referred to it. Otherwise it returns "". d is a dump of s.
func (h *history) racedDelete(s *site, d dump, held hold) string {
	for label, r := range d {
		if r.table != held.System || r.id != held.Key || !h.deleted[s.other][label] {
			continue
		}
		for c, last := range h.last[s] {
			// A value may not have arrived, also that of an insert: a reference is written after its target.
			inRow := c.label == label || h.last[s][cell{c.label, "order_id"}].value == label
			unseen := inRow && !h.seen[s.other][sighting{c, last.value}]
			// The last value may have been seen after an earlier one lost a conflict.
			theirs, both := h.last[s.other][c]
			lost := strings.Contains(held.Message, "lost a conflict") && c.label == label && both && !last.insert && !theirs.insert
			refers := last.value == label && d[c.label].values[c.column] == label
			if held.Code == "record.deleted_elsewhere" && (unseen || lost) || held.Code == "record.referenced" && refers {
				return label
			}
		}
	}
	return ""
}

// verify compares a dump with the history, so that two databases that lost the same change do not pass. A row
// must exist once unless it was deleted, and each value must be the last that one of the sites wrote.
func (h *history) verify(w *world, d dump) (list []string) {
	isDeleted := func(label string) bool { return h.deleted[w.old][label] || h.deleted[w.new][label] }
	for label, table := range h.tableOf {
		deleted := isDeleted(label)
		for _, s := range w.sites() { // a line goes with its order
			deleted = deleted || isDeleted(h.last[s][cell{label, "order_id"}].value)
		}
		if _, exists := d[label]; exists == deleted {
			list = append(list, fmt.Sprintf("%s in %s: deleted by a user: %v, exists: %v", label, table, deleted, exists))
		}
	}
	for label, r := range d {
		if h.tableOf[label] != r.table {
			list = append(list, "no user inserted "+label)
			continue
		}
		for name, v := range r.values {
			a, b := h.last[w.old][cell{label, name}], h.last[w.new][cell{label, name}]
			switch {
			case name == "stock":
				a.value = strconv.Itoa(h.stock[label])
			// An insert precedes every write at the other site.
			case a.insert && b.serial > 0:
				a = b
			case b.insert && a.serial > 0:
				b = a
			}
			if v == "" || v != a.value && v != b.value {
				list = append(list, fmt.Sprintf("%s has the %s %q, but the users last wrote %q and %q", label, name, v, a.value, b.value))
			}
		}
	}
	return list
}

// checkIdle fails the test if a database is written or an op is sent during some 20 polls. Only an agent's
// head is allowed, which follows the last change by up to 30 seconds, and which the other agent confirms.
func (w *world) checkIdle() {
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
	const head = "head_matched_timestamp_seconds"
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
