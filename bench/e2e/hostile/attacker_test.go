//go:build servers

package hostile_test

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	grpccredentials "google.golang.org/grpc/credentials"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// client speaks the hub's protocol without any of an agent's checks.
type client struct {
	*wire.Client
	w      *world
	pacts  *wire.PactClient
	id     *ledger.Identity
	keys   *keyring.Keyring
	author crdt.Author
	seq    crdt.Seq // of the last op that the hub has processed
	epoch  crdt.Epoch
	// version is that of the pact, for new ops.
	version uint32
}

// newClient returns a client for a new incarnation of an agent.
func (w *world) newClient(settings *tls.Config, id *ledger.Identity, keys *keyring.Keyring) *client {
	conn := w.dial(w.hub.Leader().Address(), config.Dialer(settings))
	c := &client{Client: wire.NewClient(conn), w: w, pacts: wire.NewPactClient(conn), id: id, keys: keys}
	resp := must(c.Handshake(w.t.Context(), wire.HandshakeRequest{Pacts: []crdt.Pact{pactName}}))
	c.author = crdt.Author{Site: id.Public().Site, Agent: "main", Incarnation: 1}
	for _, a := range resp.Pacts[0].Authors {
		c.author.Incarnation = max(c.author.Incarnation, a.Author.Incarnation+1)
	}
	c.epoch, c.version = resp.Epoch, resp.Pacts[0].Version
	return c
}

// steal returns a client with the credentials and keys in the agent's directory. Its first op
// supersedes the agent.
func (s *site) steal() *client {
	_, keys := must(pacts.Open(pacts.Config{Dir: s.dir, Identity: s.creds.Identity()})).Active()
	c := s.w.newClient(s.creds.TLSConfig(), s.creds.Identity(), nil)
	c.keys = keys.WithValueKeys(func(record crdt.Key) (ops []crdt.Op, _ error) {
		for _, r := range c.feed() {
			if r.Op.Key.Field.IsValueKeys() && r.Op.Key.Sibling("") == record {
				ops = append(ops, r.Op)
			}
		}
		return ops, nil
	})
	return c
}

// turnHostile replaces the site's agent with a client that has its secrets.
func (s *site) turnHostile() *client {
	s.stop()
	return s.steal()
}

// mint returns a certificate for the site's agent that the hub's operator has made with the CA's key.
// The hub cannot tell it from the agent's own.
func (s *site) mint() *tls.Config {
	ca := s.w.hub.Authority()
	key, keyPEM, err := authority.NewKey()
	check(s.w.t, err)
	certPEM := must(ca.SignAgent(key.Public(), s.creds.Agent, authority.EnrolledMillis(s.creds.Certificate().Leaf), time.Hour))
	return must(authority.TLSConfig(authority.Pair{CertPEM: certPEM, KeyPEM: keyPEM}, ca.CertPEM()))
}

// impersonate returns a client of the hub's operator in the site's name. It knows everything that the
// hub stores, and has made up all keys.
func (s *site) impersonate() *client {
	id := impostor(s.name)
	c := s.w.newClient(s.mint(), id, nil)
	if c.version > 0 {
		l := s.w.ledger()
		key := seal.Key{ID: l.Keys[len(l.Keys)-1].ID}
		c.keys = keyring.New(keyring.Pact{
			Terms: l.Active().Pact, Site: s.name, ID: l.Versions[0].Hash, Signer: id.SigningKey(),
			Keys: []seal.Key{key}, Current: key.ID,
		})
	}
	return c
}

// impostor returns new keys in the name of a site's agent.
func impostor(name crdt.Site) *ledger.Identity {
	return ledger.NewIdentity(name, "main", credentials.NewRecovery().Identity)
}

// feed returns the current version of every register.
func (c *client) feed() (all []crdt.Register) {
	ctx, cancel := context.WithCancel(c.w.t.Context())
	defer cancel()
	for stream := must(c.Subscribe(ctx, pactName, crdt.Position{})); ; {
		batch := must(stream.Recv())
		for _, e := range batch.Entries {
			all = slices.DeleteFunc(all, func(r crdt.Register) bool { return r.Op.Key == e.Register.Op.Key })
			all = append(all, e.Register)
		}
		if batch.Cursor.Offset == batch.Head {
			return all
		}
	}
}

// history returns every version of every register.
func (c *client) history() (all []crdt.Op) {
	for _, r := range c.feed() {
		for _, v := range must(c.History(c.w.t.Context(), wire.HistoryQuery{Key: r.Op.Key})).Versions {
			all = append(all, v.Register.Op)
		}
	}
	return all
}

// find returns the first register that matches.
func (c *client) find(matches func(*crdt.Op) bool) crdt.Register {
	all := c.feed()
	return all[slices.IndexFunc(all, func(r crdt.Register) bool { return matches(&r.Op) })]
}

// field returns a register of the ticket with the given title. It has only a key if it was never
// written.
func (c *client) field(title string, field crdt.Field) crdt.Register {
	key := c.find(func(op *crdt.Op) bool {
		v, err := c.keys.Open(op)
		return err == nil && op.Key.Field == "title" && v.AsText() == title
	}).Op.Key.Sibling(field)
	for _, r := range c.feed() {
		if r.Op.Key == key {
			return r
		}
	}
	return crdt.Register{Op: crdt.Op{Key: key}}
}

// draft returns the client's next op, without a value. It replaces the version r.
func (c *client) draft(r crdt.Register) crdt.Op {
	op := crdt.Op{
		Key: r.Op.Key, Stamp: max(crdt.StampOf(time.Now().UnixMilli(), 0), r.Op.Stamp+1), Author: c.author, Seq: c.seq + 1,
		PactVersion: c.version, Evidence: crdt.Evidence{Class: crdt.EvidencePoll},
	}
	if r.Op.Seq != 0 {
		op.Base = crdt.Base{Pred: r.Op.ID(), Origin: r.Origin}
	}
	return op
}

// sign signs op with the client's key, whichever author it names.
func (c *client) sign(op crdt.Op) crdt.Op {
	ops := []crdt.Op{op}
	check(c.w.t, c.keys.Sign(pactName, crdt.Pointers(ops)))
	return ops[0]
}

// seal returns op with the value v, encrypted and signed.
func (c *client) seal(op crdt.Op, v value.Value) crdt.Op {
	op.Value = must(c.keys.Seal(&op, v))
	return c.sign(op)
}

// write returns a correct op that replaces the version r.
func (c *client) write(r crdt.Register, text string) crdt.Op {
	return c.seal(c.draft(r), value.Text(text))
}

// forge is like write, in the name of a newer incarnation of r's author.
func (c *client) forge(r crdt.Register, v value.Value) crdt.Op {
	op := c.draft(r)
	op.Author, op.Seq = r.Op.Author, 1
	op.Author.Incarnation++
	return c.seal(op, v)
}

// orphan returns an unused register of a record that is never created.
func (c *client) orphan() crdt.Register {
	return crdt.Register{Op: crdt.Op{Key: crdt.Key{Pact: pactName, Type: "ticket", Record: crdt.RecordID{1, byte(c.seq), byte(c.seq >> 8)}, Field: "title"}}}
}

func resultError(r wire.BatchResult, err error) error {
	if err == nil && r.Results[0].Outcome != wire.OutcomeApplied {
		return &wire.Error{Reason: r.Results[0].Reason, RetryAfter: r.RetryAfter}
	}
	return err
}

// publish sends an op, and returns nil if the hub has applied it. It waits out rate limits.
func (c *client) publish(op crdt.Op) error {
	ctx, cancel := context.WithCancel(c.w.t.Context())
	defer cancel()
	stream, err := c.Publish(ctx)
	if err != nil {
		return err
	}
	if err := stream.Send(wire.Batch{ID: 1, Pact: pactName, Epoch: c.epoch, Ops: []crdt.Op{op}}); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	result, err := stream.Recv()
	if err != nil {
		return err
	}
	switch r := result.Results[0]; {
	case r.Reason == wire.ReasonQuotaBytes || r.Reason == wire.ReasonQuotaOps || r.Reason == wire.ReasonHubBusy:
		time.Sleep(result.RetryAfter)
		return c.publish(op)
	case op.Author == c.author && r.Outcome <= wire.OutcomeRefused:
		c.seq = max(c.seq, op.Seq)
	}
	return resultError(result, nil)
}

// reseed uploads an op as if an earlier hub had had it at origin.
func (c *client) reseed(op crdt.Op, origin crdt.Position) error {
	ctx, cancel := context.WithCancel(c.w.t.Context())
	defer cancel()
	stream := must(c.Reseed(ctx))
	check(c.w.t, stream.Send(wire.ReseedBatch{ID: 1, Pact: pactName, Epoch: c.epoch, Registers: []wire.ReseedRegister{{Op: op, Origin: origin}}}))
	return resultError(stream.Recv())
}

// proxy is a hostile hub node for one site. It passes all calls on to the real hub, and can change the
// responses.
type proxy struct {
	upstream *grpc.ClientConn
	edit     atomic.Pointer[func(proto.Message)]
}

// intercept puts a proxy between the hub and the site's agent, which must not be running.
func (s *site) intercept() *proxy {
	t, hub := s.w.t, s.w.hub
	p := &proxy{upstream: s.w.dial(hub.Leader().Address(), config.Dialer(s.mint()))}
	p.setEdit(nil)
	settings := hub.TLS(identity.Node{Hub: hub.ID(), Name: "proxy"})
	server := grpc.NewServer(append(wire.ServerOptions(), grpc.Creds(grpccredentials.NewTLS(settings)), grpc.UnknownServiceHandler(p.relay))...)
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) })
	t.Cleanup(func() {
		server.Stop()
		serving.Wait()
	})
	s.hub = []string{listener.Addr().String()}
	return p
}

func newMessage(d protoreflect.MessageDescriptor) proto.Message {
	return must(protoregistry.GlobalTypes.FindMessageByName(d.FullName())).New().Interface()
}

// relay serves one call of any method.
func (p *proxy) relay(_ any, agent grpc.ServerStream) error {
	name, _ := grpc.MethodFromServerStream(agent)
	method := must(protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(strings.ReplaceAll(name[1:], "/", ".")))).(protoreflect.MethodDescriptor)
	hub, err := p.upstream.NewStream(agent.Context(), &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, name)
	if err != nil {
		return err
	}
	go func() {
		for m := newMessage(method.Input()); agent.RecvMsg(m) == nil && hub.SendMsg(m) == nil; {
			m = newMessage(method.Input())
		}
		_ = hub.CloseSend()
	}()
	for {
		m := newMessage(method.Output())
		if err := hub.RecvMsg(m); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if edit := *p.edit.Load(); edit != nil {
			edit(m)
		}
		if err := agent.SendMsg(m); err != nil {
			return err
		}
	}
}

// setEdit passes all later responses through edit, unless it is nil. edit is called concurrently.
func (p *proxy) setEdit(edit func(proto.Message)) { p.edit.Store(&edit) }

// editFeed passes each op of the feed through edit, which may change it, or return false to drop it.
func (p *proxy) editFeed(edit func(*crdt.Op) (keep bool)) {
	p.setEdit(func(m proto.Message) {
		if batch, ok := m.(*syncv1.SubscribeResponse); ok {
			ops, runs := must(crdt.DecodeChanges(nil, batch.Changes)), batch.Runs
			batch.Changes, batch.Runs = nil, nil
			for _, run := range runs {
				for i := range 1 + uint64(run.Following) {
					if edit(&ops[0]) { // each op is encoded alone, so that the others of its change stay valid
						origin := &syncv1.Position{Epoch: run.Origin.GetEpoch(), Offset: run.Origin.GetOffset() + i}
						batch.Changes = crdt.AppendChanges(batch.Changes, ops[:1])
						batch.Runs = append(batch.Runs, &syncv1.EntryRun{Offset: run.Offset + i, Origin: origin})
					}
					ops = ops[1:]
				}
			}
		}
	})
}

// editLedger replaces the entries of each view of the pact.
func (p *proxy) editLedger(edit func(entries [][]byte) [][]byte) {
	p.setEdit(func(m proto.Message) {
		if view, ok := m.(*syncv1.WatchResponse); ok && view.Pact == pactName {
			view.Entries = edit(view.Entries)
		}
	})
}

// inject delivers an op that the real hub does not have. It takes the offset of a harmless op, which
// the member publishes for that purpose.
func (p *proxy) inject(t *testing.T, member *client, op crdt.Op) {
	t.Helper()
	var delivered atomic.Bool
	carrier := member.write(member.orphan(), "")
	p.editFeed(func(o *crdt.Op) bool {
		if o.ID() == carrier.ID() {
			*o = op
			delivered.Store(true)
		}
		return true
	})
	check(t, member.publish(carrier))
	await(t, func() error {
		if !delivered.Load() {
			return errors.New("the proxy has not delivered the op")
		}
		return nil
	})
}
