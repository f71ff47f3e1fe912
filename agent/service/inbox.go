package service

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// InboxService implements adminv1.InboxServiceHandler, except for the actions of admin.FixHandler. All fields are required.
type InboxService struct {
	*Env
	Status  *StatusService
	Records *RecordService
	Scans   *ScanService
	// Choices returns the possible counterparts of a field's values. It fails if the field's rule has no table.
	Choices func(ctx context.Context, system, field string, outgoing bool) (*adminv1.InboxChoices, error)

	tallies tallyCache
}

// inboxEntry is an item together with the sources of its records.
type inboxEntry struct {
	*adminv1.InboxItem
	// systems has the names of the systems whose holds or differences the item lists.
	systems []string
	// aliases has the causes of the holds that a conflict item stands for.
	aliases   []string
	conflicts []conflictRef
}

// inboxView reads the inbox for one caller, in one transaction.
type inboxView struct {
	*Env
	tx     store.Tx
	status *adminv1.AgentStatus
	// all includes what nobody has to act on.
	all      bool
	readOnly bool
	// causes remembers Hold.Cause, which takes most of the time of a scan.
	causes map[causeKey]string
	// unshared collects, by system, the keys of the records that are not shared and whose values the caller gets.
	unshared map[string][]string
}

// withView calls use with a view and its entries, the most urgent first.
func (s *InboxService) withView(ctx context.Context, all bool, use func(*inboxView, []*inboxEntry) error) error {
	status, err := s.Status.Status()
	if err != nil {
		return err
	}
	v := &inboxView{
		Env: s.Env, status: status, all: all, readOnly: adminrpc.CallerFrom(ctx).ReadOnly, causes: map[causeKey]string{}, unshared: map[string][]string{},
	}
	err = s.Store.View(func(tx store.Tx) error {
		v.tx = tx
		entries, err := v.entries(&s.tallies)
		if err != nil {
			return err
		}
		return use(v, entries)
	})
	for system, keys := range v.unshared {
		s.AuditRead(ctx, "inbox", system, strings.Join(lists.SortedSet(keys), ", "))
	}
	return err
}

// withEntry is like withView for the entry with an ID.
func (s *InboxService) withEntry(ctx context.Context, id string, all bool, use func(*inboxView, *inboxEntry) error) error {
	return s.withView(ctx, all, func(v *inboxView, entries []*inboxEntry) error {
		e := lists.Find(entries, func(e *inboxEntry) bool { return e.Id == id || slices.Contains(e.aliases, id) })
		if e == nil {
			return admin.NoItemError(id)
		}
		return use(v, e)
	})
}

// ListInbox returns the items, the most urgent first.
func (s *InboxService) ListInbox(ctx context.Context, req *adminv1.ListInboxRequest) (*adminv1.ListInboxResponse, error) {
	resp := &adminv1.ListInboxResponse{}
	return resp, s.withView(ctx, req.All, func(_ *inboxView, entries []*inboxEntry) error {
		for _, e := range entries {
			if req.Pact == "" || len(e.Pacts) == 0 || slices.Contains(e.Pacts, req.Pact) {
				resp.Items = append(resp.Items, e.InboxItem)
			}
		}
		return nil
	})
}

// ItemsFor returns the items that need a person, given the agent's present status. They have only what a viewer may see.
func (s *InboxService) ItemsFor(status *adminv1.AgentStatus) ([]*adminv1.InboxItem, error) {
	entries, err := Read(s.Env, func(tx store.Tx) ([]*inboxEntry, error) {
		v := &inboxView{Env: s.Env, tx: tx, status: status, readOnly: true, causes: map[causeKey]string{}, unshared: map[string][]string{}}
		return v.entries(&s.tallies)
	})
	return lists.Without(lists.Map(entries, func(e *inboxEntry) *adminv1.InboxItem { return e.InboxItem }), admin.IsToDo), err
}

func (v *inboxView) entries(cache *tallyCache) ([]*inboxEntry, error) {
	held, err := v.holdEntries(cache)
	if err != nil {
		return nil, err
	}
	conflicts, err := v.conflictEntries()
	if err != nil {
		return nil, err
	}
	held = slices.DeleteFunc(held, func(h *inboxEntry) bool { return absorbConflictHolds(conflicts, h) })
	problems, err := v.problemEntries()
	if err != nil {
		return nil, err
	}
	all := slices.DeleteFunc(slices.Concat(problems, held, conflicts), func(e *inboxEntry) bool {
		return !v.all && e.Severity == adminv1.InboxItem_SEVERITY_NONE && !admin.IsToDo(e.InboxItem)
	})
	for _, e := range all {
		e.Site, e.Noun = string(v.Site), cmp.Or(e.Noun, "record")
	}
	slices.SortFunc(all, func(a, b *inboxEntry) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), cmp.Compare(rank(a), rank(b)), cmp.Compare(Millis(b.Since), Millis(a.Since)), cmp.Compare(a.Id, b.Id))
	})
	return all, nil
}

// rank orders the items of one severity. An approval stops all further changes of its kind, and a conflict stops none.
func rank(e *inboxEntry) int {
	switch e.Kind {
	case adminv1.InboxItem_KIND_APPROVAL:
		return 0
	case adminv1.InboxItem_KIND_CONFLICT:
		return 2
	}
	return 1
}

// problemEntries returns the items for the problems that stand for neither holds nor conflicts.
func (v *inboxView) problemEntries() (all []*inboxEntry, err error) {
	for _, p := range v.status.Problems {
		isUnapplied := p.Code == admin.CodePartnerUnapplied
		hasOwnItems := len(p.Command) > 0 && p.Command[0] == "inbox" && !isUnapplied
		if hasOwnItems || !admin.IsInInbox(p) && !isUnapplied {
			continue
		}
		e := &inboxEntry{InboxItem: admin.ProblemItem(p)}
		if lists.ContainsBy(all, (*inboxEntry).GetId, e.Id) {
			continue
		}
		if !v.readOnly && p.Detail != "" {
			e.Message += ": " + p.Detail
		}
		v.addSubject(e, p)
		switch p.Code {
		case admin.CodeAuthFailed:
			e.Kind, e.Actions = adminv1.InboxItem_KIND_CREDENTIALS, []adminv1.InboxAction{admin.Secret, admin.Retry}
		case admin.CodeProposal:
			e.Kind = adminv1.InboxItem_KIND_PROPOSAL
		case admin.CodePartnerUnapplied:
			e.Kind = adminv1.InboxItem_KIND_UNAPPLIED
		case admin.CodeVerifyDifferent:
			last, _, err := verified.Latest(v.tx, p.Subject)
			if err != nil {
				return nil, err
			}
			e.Kind, e.Actions, e.systems = adminv1.InboxItem_KIND_DIFFERENCE, []adminv1.InboxAction{admin.Repair}, []string{p.Subject}
			e.Records, e.Changes = uint32(last.Unexplained()), uint32(last.Unexplained())
		}
		all = append(all, e)
	}
	return all, nil
}

// addSubject adds the system or the partner that a problem is about. A connection often has the name of its first system.
func (v *inboxView) addSubject(e *inboxEntry, p *adminv1.Problem) {
	isSystem := func(s *adminv1.SystemStatus) bool { return s.System == p.Subject }
	ofConnection := lists.Filter(v.Systems, func(s *System) bool { return s.Connection == p.Subject })
	switch system := cmp.Or(ofConnection...); {
	case len(p.Systems) > 0 && len(p.Systems) < len(ofConnection): // the connection's other systems are well
		if v.addSystem(e, p.Systems[0]); len(p.Systems) > 1 {
			e.System.Name = ""
		}
	case v.Pact(crdt.Pact(p.Subject)) != nil && !strings.HasPrefix(p.Code, "system.") && v.System(p.Subject) == nil:
		v.addPact(e, crdt.Pact(p.Subject))
		if strings.HasPrefix(p.Code, "partner.") {
			site, _, _ := strings.Cut(p.Instance, "/")
			e.Other = &adminv1.InboxSystem{Title: site}
		}
	case v.System(p.Subject) != nil, slices.ContainsFunc(v.Stopped, isSystem):
		v.addSystem(e, p.Subject)
	case system != nil:
		v.addSystem(e, system.Name)
		e.System.Name = ""
	}
}

// addSystem makes a system, which need not be running, the place of an item.
func (v *inboxView) addSystem(e *inboxEntry, name string) {
	e.System = v.describeSystem(name)
	system := v.System(name)
	if system == nil {
		for _, s := range lists.FilterBy(v.Stopped, (*adminv1.SystemStatus).GetSystem, name) {
			e.Pacts = lists.Add(slices.Clone(e.Pacts), s.Pact)
		}
		return
	}
	e.Pacts, e.Noun = lists.Add(slices.Clone(e.Pacts), string(system.Pact.Name)), system.Noun()
	others := v.partners(system.Pact.Name)
	for _, s := range v.counterparts(system) {
		if !lists.ContainsBy(others, (*adminv1.InboxSystem).GetConnection, s.Connection) { // the routes of a binding are one side
			others = append(others, v.describeSystem(s.Name))
		}
	}
	if len(others) == 1 {
		e.Other = others[0]
	}
}

// addPact makes a whole pact the place of an item.
func (v *inboxView) addPact(e *inboxEntry, name crdt.Pact) {
	e.Pacts = []string{string(name)}
	if partners := v.partners(name); len(partners) == 1 {
		e.Other = partners[0]
	}
	if nouns := lists.SortedSet(lists.Map(v.SystemsOf(name), (*System).Noun)); len(nouns) == 1 {
		e.Noun = nouns[0]
	} else if p := v.Pact(name); len(p.Views()) == 1 {
		e.Noun = NounOf(p)
	}
}

func (v *inboxView) partners(name crdt.Pact) (all []*adminv1.InboxSystem) {
	for _, member := range lists.FindBy(v.status.Pacts, (*adminv1.PactStatus).GetPact, string(name)).GetStorage() { // it has every member
		if member.Site != string(v.Site) {
			all = append(all, &adminv1.InboxSystem{Title: member.Site})
		}
	}
	return all
}

// counterparts returns the agent's other systems that have copies of a system's records.
func (e *Env) counterparts(system *System) []*System {
	peers := e.Engine.Core().Systems[system.Name].Peers
	return lists.Without(e.systemsLike(system), func(s *System) bool { return s == system || slices.Contains(peers, s.Name) })
}

// describeSystem names a system by its product. Only the process knows all connections, so names.InboxHandler replaces that
// with the display name.
func (e *Env) describeSystem(name string) *adminv1.InboxSystem {
	system := e.System(name)
	if system == nil {
		return &adminv1.InboxSystem{Name: name, Title: name}
	}
	return &adminv1.InboxSystem{Name: name, Connection: system.Connection, Title: cmp.Or(e.Engine.Core().Systems[name].Title, name)}
}

// Noun returns what the users of a system call one of its records.
func (s *System) Noun() string {
	if noun := NounOf(s.Pact); noun != "ticket" {
		return noun
	}
	switch object := strings.TrimSuffix(strings.ToLower(s.ObjectType), "s"); object {
	case "issue", "incident", "case", "task", "request", "problem", "bug", "card":
		return object
	case "workitem":
		return "work item"
	}
	return "ticket"
}

// brakeKind returns the kind of the brake of an approval.
func (e *inboxEntry) brakeKind() model.BrakeKind {
	return model.BrakeKind(strings.TrimPrefix(e.Code, model.BrakePrefix))
}
