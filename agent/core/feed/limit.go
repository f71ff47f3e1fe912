package feed

import (
	"fmt"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
)

// The agent limits the bytes that it stores for each other site, so that a partner cannot fill its disk even if the hub enforces
// no limit. Once the agent has dropped an op of a site, it also drops smaller ops of that site that would still fit. Otherwise a
// ticket could be created without its long description. The dropping lasts until the feed is read from the start again.
//
// A site's DroppingAt is the limit at which the dropping began, or 0.

// receiveWithinLimit stores the registers of a batch, except those beyond their site's limit.
func receiveWithinLimit(t *txn.Txn, e *event.FeedBatch, f *localfeed.Feed) error {
	if len(e.Entries) == 0 {
		return nil
	}
	to, err := localfeed.NewReceiver(t.Tx, e.Pact)
	if err != nil {
		return err
	}
	if f.Offset == 0 {
		if err := stopDropping(t, e.Pact, &to.Usage); err != nil {
			return err
		}
	}
	if err := preloadRecords(t, e.Entries); err != nil {
		return err
	}
	limit := memberLimit(t, e.Pact)
	for i := 0; i < len(e.Entries); i++ {
		if e.Entries[i].Op.Key.Pact != e.Pact {
			continue // a correct hub never sends this
		}
		// The agent's own ops have no limit, and a run of them can often be stored at once.
		if n, err := receiveEcho(t, to, e.Entries[i:]); err != nil {
			return err
		} else if n > 0 {
			i += n - 1
			continue
		}
		// Fill in the digest and the decrypted value, if the driver has left them out.
		r := complete(t, &e.Entries[i])
		site := to.Of(r.Op.Author.Site)
		fits, err := fitsLimit(t, r, site, limit)
		if err != nil {
			return err
		}
		if fits {
			err = receiveRegister(t, r, to, f.CaughtUp)
		} else {
			site.DroppingAt = limit
			err = DropReceivedOp(t, e.Pact, &r.Op, model.CodeOpOverLimit, fmt.Sprintf("that side has reached Entente's limit of %d bytes", limit))
		}
		if err != nil {
			return err
		}
	}
	return to.Close()
}

// memberLimit returns how many bytes the agent stores for each other site of a pact. An unknown pact has no effective limit.
func memberLimit(t *txn.Txn, name crdt.Pact) int64 {
	if p := t.Config.Pacts[name]; p != nil {
		return t.Config.MemberLimit(p)
	}
	return 1 << 62
}

// fitsLimit reports whether r may be stored. site is the usage of the site of r's author.
//
// The agent's own site has no limit. An op that does not increase a site's usage always fits. Some ops are privileged, and may
// exceed the limit by some headroom: ops of the lease record, erasures, changes of a lifecycle such as a delete, and ops that
// replace a larger version.
func fitsLimit(t *txn.Txn, r *crdt.Register, site *localfeed.SiteUsage, limit int64) (bool, error) {
	key, size := r.Op.Key, quota.Size(&r.Op)
	isDropping := site.DroppingAt != 0
	hasRoom := !isDropping && site.Bytes+size <= limit
	if site.Site == t.Config.Site || hasRoom {
		return true, nil
	}
	old, err := localfeed.Register(t.Tx, key)
	if err != nil {
		return false, err
	}
	privileged := key.Record == crdt.LeaseRecord() || key.Field.IsErasure()
	if !old.IsZero() {
		if r.Compare(&old) <= 0 {
			return true, nil // r is not newer than the stored version, so it changes nothing
		}
		privileged = privileged || key.Field == crdt.FieldLifecycle || size < quota.Size(&old.Op)
		// The replaced version frees room only for the site that wrote it.
		if old.Op.Author.Site == site.Site {
			size -= quota.Size(&old.Op)
		}
	}
	after := site.Bytes + size
	withinLimit := !isDropping && after <= limit
	withinHeadroom := privileged && after <= quota.WithHeadroom(limit)
	return size <= 0 || withinLimit || withinHeadroom, nil
}

// stopDropping lets the ops of all sites be stored again, and closes the holds that report ops beyond the limit.
func stopDropping(t *txn.Txn, name crdt.Pact, usage *localfeed.Usage) error {
	for i := range usage.Sites {
		site := &usage.Sites[i]
		if site.DroppingAt == 0 {
			continue
		}
		site.DroppingAt = 0
		// The hold belongs to the system "" if the pact had no system when the op was dropped.
		for _, system := range append([]string{""}, t.SystemsOf(name)...) {
			if err := waits.CloseHold(t, system, model.DropReportID(name, site.Site, model.CodeOpOverLimit), ""); err != nil {
				return err
			}
		}
	}
	return nil
}

// RereadIfLimitRaised moves f to the start of the feed if the agent has dropped ops under a limit that has since been raised. The
// caller stores f.
func RereadIfLimitRaised(t *txn.Txn, name crdt.Pact, f *localfeed.Feed) error {
	usage, err := localfeed.GetUsage(t.Tx, name)
	for _, site := range usage.Sites {
		if site.DroppingAt != 0 && site.DroppingAt < memberLimit(t, name) {
			f.Offset, f.CaughtUp = 0, false
		}
	}
	return err
}

// preloadRecords loads the stored records that other agents' ops in a batch will change. Loading them all in one loop is faster
// than loading each record when its register is processed.
func preloadRecords(t *txn.Txn, registers []crdt.Register) (err error) {
	for i := 0; i < len(registers) && err == nil; i++ {
		if op := &registers[i].Op; !t.IsOwnAuthor(op.Author) {
			_, err = txn.ReceivedRecord(t, &op.Key)
		}
	}
	return err
}
