package keyring_test

import (
	"crypto/ed25519"
	"errors"
	"testing"

	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/identity"
)

// In this pact, version 2 added initech, version 3 replaced the key of globex and removed initech,
// and version 4 added initech again.
func TestHostileAuthors(t *testing.T) {
	key := func(name crdt.AgentName) ed25519.PrivateKey { return keyringtest.Signer(identity.Agent{Name: name}) }
	listed := func(site crdt.Site, name crdt.AgentName, from, until uint32) keyring.Author {
		return keyring.Author{Site: site, Agent: "main", Key: key(name).Public().(ed25519.PublicKey), From: from, Until: until}
	}
	id := [32]byte{1}
	k := keyring.New(keyring.Pact{
		ID: id, Terms: &pact.Pact{Name: "ops", Version: 4, Record: "ticket", Fields: []pact.Field{{Name: "comments", Type: pact.TypeComments}}},
		Authors: []keyring.Author{listed("globex", "old", 1, 3), listed("globex", "new", 3, 0), listed("initech", "initech", 2, 3), listed("initech", "initech", 4, 0)},
	})
	comment := func(owner crdt.Site) func(*crdt.Op) {
		return func(op *crdt.Op) {
			op.Key.Type, op.Key.Record, op.Key.Field = "ticket.comments", crdt.EntryID(owner, op.Key.Record), pact.FieldEntry
		}
	}
	for name, tc := range map[string]struct {
		site    crdt.Site
		key     crdt.AgentName
		version uint32
		change  func(*crdt.Op) // before signing
		want    error
		retired uint32
	}{
		"current key":             {site: "globex", key: "new", version: 4},
		"old key, old version":    {site: "globex", key: "old", version: 2, retired: 3},
		"old key, new version":    {site: "globex", key: "old", version: 3, want: keyring.ErrUnverified},
		"new key, old version":    {site: "globex", key: "new", version: 2, want: keyring.ErrUnverified},
		"another member's key":    {site: "globex", key: "initech", version: 4, want: keyring.ErrUnverified},
		"before joining":          {site: "initech", key: "initech", version: 1, want: keyring.ErrUnverified},
		"first membership":        {site: "initech", key: "initech", version: 2},
		"between the memberships": {site: "initech", key: "initech", version: 3, want: keyring.ErrUnverified},
		"stranger":                {site: "umbrella", key: "umbrella", version: 4, want: keyring.ErrUnverified},
		"version 0":               {site: "globex", key: "old", version: 0, want: keyring.ErrUnverified},
		"newer version":           {site: "globex", key: "new", version: 5, want: keyring.ErrNewerVersion},
		"another agent":           {site: "globex", key: "new", version: 4, change: func(op *crdt.Op) { op.Author.Agent = "second" }, want: keyring.ErrUnverified},
		"another pact":            {site: "globex", key: "new", version: 4, change: func(op *crdt.Op) { op.Key.Pact = "bugs" }, want: keyring.ErrUnverified},
		"own comment":             {site: "globex", key: "new", version: 4, change: comment("globex")},
		"foreign comment":         {site: "globex", key: "new", version: 4, change: comment("initech"), want: keyring.ErrForeignEntry},
	} {
		ops := []crdt.Op{{
			Key: crdt.Key{Pact: "ops", Type: "ticket", Record: crdt.RecordID{1}, Field: "title"}, Stamp: 9, Seq: 1, PactVersion: tc.version,
			Author: crdt.Author{Site: tc.site, Agent: "main", Incarnation: 1}, Evidence: crdt.Evidence{Class: crdt.EvidencePoll}, Value: crdt.Plain(value.Null()),
		}}
		if tc.change != nil {
			tc.change(&ops[0])
		}
		if err := crdt.Sign(key(tc.key), id, crdt.Pointers(ops)); err != nil {
			t.Fatal(err)
		}
		r := crdt.NewRegister(ops[0], crdt.Position{})
		conflict := crdt.NewConflict(&r, &r)
		record := conflict.Op()
		for _, op := range []*crdt.Op{&r.Op, &record} {
			if err := k.Verify("ops", op); !errors.Is(err, tc.want) {
				t.Errorf("%s, %s: got %v, want %v", name, op.Key.Field, err, tc.want)
			}
		}
		if got := k.RetiredIn(&r.Op); tc.want == nil && got != tc.retired {
			t.Errorf("%s: retired in version %d, want %d", name, got, tc.retired)
		}
		if record.Stamp += 2; !errors.Is(k.Verify("ops", &record), keyring.ErrUnverified) {
			t.Errorf("%s: a conflict record with another stamp verifies", name)
		}
	}
	if got := k.ListedSince("ops", crdt.Author{Site: "globex", Agent: "main"}); got != 3 {
		t.Errorf("the key of globex is listed since version %d, want 3", got)
	}
	if err := k.Sign("bugs", nil); err == nil {
		t.Error("signed for an unknown pact")
	}
}
