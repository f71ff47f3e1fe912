package core_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

func matchNothing(map[string]value.Value) bool { return false }

func matchUnlessDone(local map[string]value.Value) bool { return local["status"].AsText() != "done" }

// failingMatch is a binding whose match fails for the status "done".
type failingMatch struct{ testBinding }

func (failingMatch) InScope(local map[string]value.Value) (bool, *model.Problem) {
	if matchUnlessDone(local) {
		return true, nil
	}
	return false, &model.Problem{Code: "value.expression", Message: "match: no such overload"}
}

func TestFailingMatchPausesTheRecord(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.setBinding(failingMatch{})
	acme.edit(a, "status", "done", "title", "secret")
	globex.edit(b, "description", "burns")
	w.runUntilIdle()
	w.wantNoSecretAtHub()
	acme.wantField(a, "description", "smokes")
	acme.wantHoldCodes("match.failed")

	acme.edit(a, "status", "open", "title", "public")
	w.runUntilIdle()
	acme.wantHoldCodes()
	w.wantEverywhere(a, b, "title", "public")
	w.wantEverywhere(a, b, "description", "burns")
}

func TestOldRecordIsLinkedByKeyOnlyOnRequest(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	b := globex.createRecord("k", "secret")
	globex.configure(func(sys *model.System) { sys.BackfillBefore = time.UnixMilli(w.now + 1) })
	w.runUntilIdle()
	acme.createRecord("k", "new")
	w.runUntilIdle()
	w.wantNoSecretAtHub()
	globex.wantField(b, "title", "secret")
	globex.wantHoldCodes("key.out_of_scope")

	globex.step(event.SyncRequested{NowMillis: w.now, System: "desk", Key: b})
	w.runUntilIdle()
	w.wantAgentCreates(t, 0)
	globex.wantField(b, "title", "new")
	globex.wantHoldCodes()
}

func TestRebuildKeepsTheExemptionOfACopy(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, memory.All())
	acme, globex := w.sites[0], w.sites[1]
	globex.setScope(matchNothing)
	a, b := w.share("title", "printer")
	globex.loseStore()
	globex.edit(b, "title", "scanner")
	w.runUntilIdle()
	acme.wantField(a, "title", "scanner")
}

func TestRebuildGrantsNoExemption(t *testing.T) {
	t.Parallel()
	t.Run("to a record linked by key", func(t *testing.T) {
		w, acme, globex := newKeyedWorld(t, 1, nil)
		globex.setScope(matchUnlessDone)
		b := globex.createRecord("k", "printer")
		globex.edit(b, "status", "done")
		acme.createRecord("k", "printer")
		w.runUntilIdle()
		globex.edit(b, "status", "open")
		w.runUntilIdle()
		globex.edit(b, "status", "done", "title", "secret")
		globex.loseStore()
		w.runUntilIdle()
		w.wantNoSecretAtHub()
	})
	t.Run("to a copy that has matched", func(t *testing.T) {
		w := newWorld(t, 1, memory.All())
		globex := w.sites[1]
		globex.setScope(matchUnlessDone)
		_, b := w.share("title", "printer", "status", "done")
		globex.edit(b, "status", "open")
		w.runUntilIdle()
		globex.edit(b, "status", "done", "title", "secret")
		globex.loseStore()
		w.runUntilIdle()
		w.wantNoSecretAtHub()
	})
}

func TestPartnersUnmergeDoesNotUndoAnUnlink(t *testing.T) {
	t.Parallel()
	w, acme, _, keys, merge := newMergeableRecords(t)
	acme.unlink(acme.recordOf(keys[1]), keys[1])
	acme.edit(keys[1], "title", "secret")
	w.runUntilIdle()
	merge(doMerge)
	w.runUntilIdle()
	merge(undoMerge)
	w.runUntilIdle()
	w.wantNoSecretAtHub()
}

func TestConfirmingAWriteSendsNothingFromAnUnsharedRecord(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.History = false })
	acme.setScope(matchUnlessDone)
	acme.sys.SetFaults(memory.Fault{Kind: memory.FailAfter, Calls: []memory.Call{memory.CallUpdate}, Times: 1})
	globex.edit(b, "title", "scanner")
	globex.readAndPublish(b)
	acme.runUntilWrite(a)
	runUntilResult[event.Written](t, acme)
	acme.edit(a, "status", "done", "title", "secret")
	w.runUntilIdle()
	w.wantNoSecretAtHub()

	acme.edit(a, "status", "open", "title", "public")
	w.runUntilIdle()
	w.wantEverywhere(a, b, "title", "public")
}

// The agent's account also creates the records of other pacts, and with a personal token its owner's.
func TestKeylessCreateDoesNotClaimAnotherRecord(t *testing.T) {
	t.Parallel()
	caps := memory.All()
	caps.Correlation = false
	w := newWorld(t, 1, caps)
	acme, globex := w.sites[0], w.sites[1]
	globex.setScope(matchNothing)
	w.runUntilIdle()
	w.must(connectors.WriteOne(t.Context(), globex.sys.Object().(connectors.Sink), connectors.Write{Kind: connectors.WriteCreate, Fields: textFields("title", "secret")}).Err)
	globex.sys.SetFaults(memory.Fault{Kind: memory.FailAfter, Calls: []memory.Call{memory.CallCreate}, Times: 1})
	shareUnprocessed(acme, globex, "title", "printer")
	runUntilResult[event.Written](t, globex)
	globex.work()
	globex.observe(globex.sys.Keys()[0])
	w.runUntilIdle()
	w.wantNoSecretAtHub()
	globex.wantHoldCodes("link.uncertain")

	keys := globex.sys.Keys()
	globex.link(acme.recordOf(acme.sys.Keys()[0]), keys[1])
	acme.edit(acme.sys.Keys()[0], "title", "scanner")
	w.runUntilIdle()
	globex.wantHoldCodes()
	globex.wantField(keys[0], "title", "secret")
	globex.wantField(keys[1], "title", "scanner")
}

// A partner knows the values of the copy that the agent made for a pact which has since been erased.
func TestKeylessCreateDoesNotClaimARecentRecordWithEqualValues(t *testing.T) {
	t.Parallel()
	caps := memory.All()
	caps.Correlation = false
	w := newWorld(t, 1, caps)
	acme, globex := w.sites[0], w.sites[1]
	globex.setScope(matchNothing)
	w.runUntilIdle()
	w.must(connectors.WriteOne(t.Context(), globex.sys.Object().(connectors.Sink), connectors.Write{Kind: connectors.WriteCreate, Fields: textFields("title", "printer")}).Err)
	earlier := globex.sys.Keys()[0]
	globex.edit(earlier, "title", "secret")
	w.now += 10_000
	globex.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassAmbiguous, Calls: []memory.Call{memory.CallCreate}, Times: 1})
	shareUnprocessed(acme, globex, "title", "printer")
	runUntilResult[event.Written](t, globex)
	globex.work()
	globex.observe(earlier)
	w.runUntilIdle()
	w.wantNoSecretAtHub()
	globex.wantHoldCodes("link.uncertain")
}

// upserter is a client whose creates update an existing record, and restore it if it is deleted.
type upserter struct {
	*memory.Connector
	sys *memory.System
	key connectors.Key
}

func (c upserter) WriteOne(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	if w.Kind == connectors.WriteCreate {
		w.Kind, w.Key = connectors.WriteUpdate, c.key
		if rec, _ := c.sys.Get(c.key); rec.Deleted {
			if err := c.sys.Undelete(c.key); err != nil {
				return connectors.Receipt{}, err
			}
		}
	}
	return c.Connector.WriteOne(ctx, w)
}

func TestCreateThatReturnsAnOlderRecordSharesNothing(t *testing.T) {
	t.Parallel()
	for seed := range uint64(12) { // some read-backs fail
		w := newWorld(t, seed, memory.All())
		acme, globex := w.sites[0], w.sites[1]
		globex.setScope(matchNothing)
		b := globex.sys.Create("bob", textFields("title", "printer", "description", "secret"), time.Time{})
		globex.comment(b, "secret comment")
		globex.conn = upserter{globex.sys.Connector(), globex.sys, b}
		w.runUntilIdle()
		w.now += time.Hour.Milliseconds()
		a := acme.sys.Create("jane", textFields("title", "printer"), time.Time{})
		w.runUntilIdle()
		acme.edit(a, "title", "scanner")
		w.runUntilIdle()
		w.wantNoSecretAtHub()
		globex.wantField(b, "title", "printer")
		globex.wantHoldCodes("link.uncertain")

		globex.link(acme.recordOf(a), b)
		w.runUntilIdle()
		globex.wantHoldCodes()
		acme.wantEntries(a, comments, "secret comment")
	}
}

func TestCreateRestoresNoUnsharedRecord(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, func(c *connectors.Capabilities) { c.Archives = true })
	b := globex.createRecord("k", "old")
	_, err := globex.sys.AddComment("jane", b, "secret", false, time.Time{})
	w.must(err)
	w.must(globex.sys.Delete(b))
	globex.conn = upserter{globex.sys.Connector(), globex.sys, b}
	w.runUntilIdle()
	a := acme.createRecord("k", "new")
	w.runUntilIdle()
	w.wantNoSecretAtHub()
	globex.wantWrites(connectors.WriteUpdate, 0)
	globex.wantHoldCodes("key.out_of_scope")

	w.must(globex.sys.Undelete(b))
	w.runUntilIdle()
	globex.wantHoldCodes()
	acme.wantEntries(a, comments, "secret")
}

func TestPartnerAddsNoReferenceToAnUnsharedRecord(t *testing.T) {
	t.Parallel()
	w, acme, globex, keys, copies := newThreeRecords(t)
	acme.setScope(matchUnlessDone)
	acme.setBlocks(keys[0], keys[2])
	acme.edit(keys[0], "parent", string(keys[2]))
	w.runUntilIdle()
	acme.edit(keys[2], "status", "done")
	w.runUntilIdle()
	globex.setBlocks(copies[0], copies[1], copies[2])
	w.runUntilIdle()
	if got := acme.blocks(keys[0]); len(got) != 2 {
		t.Errorf("got the references %q, want the earlier one and the new one", got)
	}
	acme.wantField(keys[0], "parent", string(keys[2]))
	acme.wantHoldCodes()

	globex.edit(copies[1], "parent", string(copies[2]))
	globex.setBlocks(copies[1], copies[2])
	w.runUntilIdle()
	acme.wantField(keys[1], "parent", "")
	acme.wantHoldCodes("ref.unresolved", "ref.unresolved")

	acme.edit(keys[2], "status", "open")
	w.runUntilIdle()
	acme.wantHoldCodes()
	acme.wantField(keys[1], "parent", string(keys[2]))
	if got := acme.blocks(keys[1]); !slices.Equal(got, []string{string(keys[2])}) {
		t.Errorf("got the references %q after the target was shared again", got)
	}
}

func TestOrderIsCreatedWithoutACustomerWhoIsNoLongerShared(t *testing.T) {
	t.Parallel()
	w, acme, globex := newShops(t, 1)
	ana := globex.addCustomer("ana")
	w.runUntilIdle()
	acme.set("customer", acme.records("customer")[0].Key, "stage", "private")
	w.runUntilIdle()
	globex.addOrder("first", ana)
	w.runUntilIdle()
	acme.want("order", "first")
}

// A rebuilt store does not know the local key of a record that was out of scope.
func TestMergeDoesNotRenewTheExemptionOfAnUnsharedCopy(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, memory.All())
	acme, globex := w.sites[0], w.sites[1]
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Merges = []crdt.Site{"globex"}
	}
	acme.setScope(matchUnlessDone)
	keys := []connectors.Key{globex.createRecord("", "printer"), globex.createRecord("", "scanner")}
	w.runUntilIdle()
	target, source := globex.recordOf(keys[0]), globex.recordOf(keys[1])
	if string(source[:]) < string(target[:]) {
		keys[0], target, source = keys[1], source, target
	}
	acme.edit(acme.counterparts(globex, keys)[0], "status", "done", "description", "secret")
	w.runUntilIdle()
	acme.loseStore()
	w.runUntilIdle()
	for _, undo := range []bool{doMerge, undoMerge} {
		globex.runCommand(event.MergeCommand{NowMillis: w.now, Pact: "ops", First: target, Second: source, Unmerge: undo})
		w.runUntilIdle()
	}
	w.wantNoSecretAtHub()
	acme.wantWrites(connectors.WriteCreate, 2)
}

// The write would also make an old record count as changed, and so share it.
func TestUnsubscribeReachesNoRecordThatTheSiblingDoesNotShare(t *testing.T) {
	t.Parallel()
	const fields = "fields: {name: name, stage: stage, consent: consent}"
	bindings := map[string]string{"customer": "match: it.stage == 'customer'\n" + fields, "lead": "match: it.stage == 'lead'\n" + fields}
	for _, reason := range []string{"old", "excluded"} {
		w, shops := newShopWorld(t, 1, memory.All(), bindings, bindings)
		acme, globex := shops[0], shops[1]
		customer := globex.add("customer", "ana", "stage", "customer", "consent", "subscribed")
		w.now += 1000
		for name, sibling := range map[string]string{"lead": "customer", "customer": "lead"} {
			sys := globex.cfg.Systems[name]
			if sys.Siblings = []string{sibling}; reason == "old" {
				sys.BackfillBefore = time.UnixMilli(w.now)
			}
			globex.cfg.Systems[name] = sys
		}
		if reason == "excluded" {
			globex.runCommand(event.ExcludeCommand{NowMillis: w.now, System: "customer", Key: customer})
		}
		w.runUntilIdle()
		acme.add("customer", "ana", "stage", "lead", "consent", "unsubscribed")
		w.runUntilIdle()
		globex.wantPerson(customer, "customer", "subscribed")
		globex.wantAlerts(1, "key.out_of_scope", "an unsubscribe is waiting")
	}
}
