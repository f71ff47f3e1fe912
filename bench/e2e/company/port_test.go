package company_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub/hubtest"
)

// These tests check the agent's use of the connector port, with a real hub.

const portPact = `apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
delete: {grant: [acme]}
fields:
  title: {type: text, required: true%s}
  comments: {type: collection<comment>}
`

const portBinding = `apiVersion: entente/v1
kind: Binding
on_existing: copy
metadata: {name: tracker}
pact: tickets@1
system: {name: tracker, connector: memory}
on_delete: delete
fields:
  title: {field: title%[1]s}
  comments: {field: comments%[1]s}
`

// startPair starts a hub and two companies. Options without a pact get a two-way sync of titles and
// comments.
func startPair(t *testing.T, acmeOpts, globexOpts rig.CompanyOptions) (acme, globex *rig.Company) {
	t.Helper()
	t.Parallel()
	for _, opts := range []*rig.CompanyOptions{&acmeOpts, &globexOpts} {
		if opts.Pact == "" {
			opts.Pact, opts.Binding = fmt.Sprintf(portPact, ""), fmt.Sprintf(portBinding, "")
		}
		opts.System.Now = time.Now
	}
	shared, findings := pactfile.Load("pact.yaml", []byte(acmeOpts.Pact))
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	c := hubtest.Start(t, 1, []*pact.Pact{shared}, nil)
	return acmeOpts.Start(t, c, "acme", c.Addresses()...), globexOpts.Start(t, c, "globex", c.Addresses()...)
}

func waitForTitle(t *testing.T, c *rig.Company, title string, want int) {
	t.Helper()
	rig.Until(t, fmt.Sprintf("%d tickets titled %q", want, title), func() bool { return c.Titles()[title] == want })
}

func requireNoHolds(t *testing.T, all ...*rig.Company) {
	t.Helper()
	for _, c := range all {
		c.WaitIdle()
		if s := c.Status(); s.Holds != 0 {
			t.Errorf("%s has %d holds", s.Site, s.Holds)
		}
	}
}

// load creates n tickets at acme while its agent is stopped, and waits until
// globex has each of them once.
func load(t *testing.T, acme, globex *rig.Company, n int) {
	t.Helper()
	acme.Stop()
	for i := range n {
		acme.CreateTicket(fmt.Sprint("ticket ", i))
	}
	acme.System.ResetCounts()
	acme.Run()
	rig.Until(t, "the first load", func() bool { return len(globex.System.Keys()) >= n })
	requireNoHolds(t, acme, globex)
	if titles := globex.Titles(); len(titles) != n || len(globex.System.Keys()) != n {
		t.Errorf("globex has %d tickets with %d titles, want %d", len(globex.System.Keys()), len(titles), n)
	}
}

// countCalls counts the Read and Write calls of an object.
type countCalls struct {
	*memory.Connector
	reads, writes atomic.Int64
}

func (c *countCalls) wrap(config *agent.Config) {
	c.Connector = config.Systems[0].Object.(*memory.Connector)
	config.Systems[0].Object = c
}

func (c *countCalls) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	c.reads.Add(1)
	return c.Connector.Read(ctx, keys, sel)
}

func (c *countCalls) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	c.writes.Add(1)
	return c.Connector.Write(ctx, ws)
}

func TestFirstLoadUsesBatches(t *testing.T) {
	var source, target countCalls
	system := memory.Config{ReadBatch: 50, WriteBatch: 50, Select: true}
	acme, globex := startPair(t, rig.CompanyOptions{System: system, Configure: source.wrap}, rig.CompanyOptions{System: system, Configure: target.wrap})
	load(t, acme, globex, 400)
	// Batch sizes depend on timing, hence the wide margin.
	if reads, writes := source.reads.Load(), target.writes.Load(); reads > 200 || writes > 200 {
		t.Errorf("400 records took %d reads at the source and %d writes at the target", reads, writes)
	}
}

func TestListedAndReturnedRecordsSaveReads(t *testing.T) {
	var source, target countCalls
	acme, globex := startPair(t,
		rig.CompanyOptions{System: memory.Config{ItemRecords: true}, Configure: source.wrap},
		rig.CompanyOptions{System: memory.Config{WriteRecords: true, OmitOwnWrites: true}, Configure: target.wrap})
	load(t, acme, globex, 40)
	if reads := source.reads.Load(); reads != 0 {
		t.Errorf("%d reads at the source, although its listings carry the records", reads)
	}
	target.reads.Store(0)
	acme.Retitle("ticket 7", "edited")
	waitForTitle(t, globex, "edited", 1)
	requireNoHolds(t, acme, globex)
	if reads := target.reads.Load(); reads != 1 {
		t.Errorf("%d reads at the target, want only the one before the write", reads)
	}
}

func TestTombstoneSurvivesARestartAndDeletesTheCopy(t *testing.T) {
	acme, globex := startPair(t, rig.CompanyOptions{System: memory.Config{Tombstones: true, Ack: true}}, rig.CompanyOptions{})
	load(t, acme, globex, 3)
	acked := acme.System.Acked()
	acme.System.SetFaults(memory.Fault{Kind: memory.FailBefore, Share: 1, Calls: []memory.Call{memory.CallRead}})
	if err := acme.System.Delete(acme.System.Keys()[0]); err != nil {
		t.Fatal(err)
	}
	rig.Until(t, "the deletion is acknowledged", func() bool { return !slices.Equal(acme.System.Acked(), acked) })
	acme.Stop()
	acme.System.SetFaults()
	acme.Run()
	rig.Until(t, "the copy is deleted", func() bool { return globex.System.Counts().Kinds[connectors.WriteDelete] == 1 })
	requireNoHolds(t, acme, globex)
}

func TestExpiredCursorLeadsToARescan(t *testing.T) {
	acme, globex := startPair(t, rig.CompanyOptions{}, rig.CompanyOptions{})
	load(t, acme, globex, 3)
	acme.Stop()
	acme.Retitle("ticket 1", "edited in the gap")
	acme.System.ExpireCursors()
	acme.Run()
	waitForTitle(t, globex, "edited in the gap", 1)
	requireNoHolds(t, acme, globex)
	if f := acme.Status().Systems[0].LastFailure; f == nil || f.Code != "system.cursor_expired" || len(globex.System.Keys()) != 3 {
		t.Errorf("status shows the failure %+v, and globex has %d tickets", f, len(globex.System.Keys()))
	}
}

func TestRejectedCredentialsPauseTheConnectionWithoutHolds(t *testing.T) {
	var secret atomic.Value
	secret.Store("expired")
	acme, globex := startPair(t, rig.CompanyOptions{}, rig.CompanyOptions{Configure: func(c *agent.Config) {
		c.Connections = []agent.Connection{{
			Name: "tracker", Connection: noConnection{}, Secret: connectors.SecretFunc(func() string { return secret.Load().(string) }),
		}}
	}})
	load(t, acme, globex, 3)
	globex.System.SetFaults(memory.Fault{Kind: memory.Unauthenticated, Share: 1})
	acme.Retitle("ticket 1", "edited")
	acme.CreateTicket("created")
	globex.Retitle("ticket 2", "edited at globex")
	rig.Until(t, "the pause", func() bool {
		s := globex.Status()
		return s.Connections[0].AuthFailure != nil && s.Systems[0].PendingReads+s.Systems[0].PendingWrites >= 2
	})
	if s := globex.Status(); s.Ready || s.Holds != 0 || !strings.Contains(admin.ProblemText(s), "tracker: authentication failed") {
		t.Errorf("ready %v, %d holds, problems %q", s.Ready, s.Holds, s.Problems)
	}
	globex.System.SetFaults()
	secret.Store("renewed")
	waitForTitle(t, globex, "edited", 1)
	waitForTitle(t, globex, "created", 1)
	waitForTitle(t, acme, "edited at globex", 1)
	requireNoHolds(t, acme, globex)
}

type noConnection struct{ connectors.Connection }

func (noConnection) Close() error { return nil }

type (
	readOnly struct {
		connectors.Object
		connectors.Source
	}
	writeOnly struct {
		connectors.Object
		connectors.Sink
	}
)

func TestReadOnlySourceFeedsWriteOnlySink(t *testing.T) {
	oneWay := fmt.Sprintf(portPact, ", writer: acme")
	oneWay = strings.Replace(oneWay, "collection<comment>", "collection<comment>, writer: acme", 1)
	acme, globex := startPair(t,
		rig.CompanyOptions{Pact: oneWay, Binding: fmt.Sprintf(portBinding, ", direction: send"), Configure: func(c *agent.Config) {
			object := c.Systems[0].Object
			c.Systems[0].Object = readOnly{object, object.(connectors.Source)}
		}},
		rig.CompanyOptions{Pact: oneWay, Binding: fmt.Sprintf(portBinding, ", direction: receive"), Configure: func(c *agent.Config) {
			object := c.Systems[0].Object
			c.Systems[0].Object = writeOnly{object, object.(connectors.Sink)}
		}})
	load(t, acme, globex, 3)
	globex.Stop()
	globex.Run()
	acme.Retitle("ticket 1", "edited")
	if _, err := acme.System.AddComment("ana", acme.System.Keys()[0], "hello", false, time.Time{}); err != nil {
		t.Fatal(err)
	}
	if err := acme.System.Delete(acme.System.Keys()[2]); err != nil {
		t.Fatal(err)
	}
	rig.Until(t, "the three changes", func() bool { return globex.System.Counts().Writes() >= 6 })
	requireNoHolds(t, acme, globex)
	counts := globex.System.Counts()
	if got := fmt.Sprint(counts.Kinds); got != "map[create:3 update:1 add entry:1 delete:1]" || counts.Calls[memory.CallRead] != 0 {
		t.Errorf("the sink got %s and %d reads", got, counts.Calls[memory.CallRead])
	}
}
