package service

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/driver/notes"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// answerWait is how long the answer to a command waits for the ticket to sync.
const answerWait = 10 * time.Second

// ticket is the ticket with a command, as one binding sees it.
type ticket struct {
	system  *System
	binding *binding.Binding
	rec     *connectors.Record
	shadow  *shadow.Record // nil if it is not linked
	other   wording.Side   // with which the binding syncs
	// names has the words by which a command can mean this binding. The first is the one to suggest.
	names []string
	// products has those of names that only name the product on the other side.
	products []string
	reason   string // for the audit log
}

// isShareable reports whether the ticket satisfies the binding's match, or would with a label that staff may add.
func (t *ticket) isShareable() bool {
	field, _ := binding.MissingLabel(t.binding, t.rec)
	matches, problem := t.binding.InScope(t.binding.WithNumberAndURL(t.rec).Fields)
	return field != "" || matches && problem == nil
}

// RunCommand implements notes.CommandRunner. Each answer describes the state that results, so that it is also
// right if the command is repeated.
func (s *RecordService) RunCommand(ctx context.Context, system string, rec *connectors.Record, note *connectors.Entry, c notemark.Command) (string, error) {
	answered := slices.IndexFunc(rec.Comments(), func(e connectors.Entry) bool { return notemark.Of(&e) == notemark.AnswerTo(note.Key) })
	if answered >= 0 && c.Name != notemark.Link {
		return "", nil
	}
	if answered < 0 && strings.ContainsAny(c.Argument, " \t") {
		return wording.ExtraWords(c.Name), nil
	}
	ctx, cancel := context.WithTimeout(ctx, CallTimeout+3*answerWait)
	defer cancel()
	ctx = adminrpc.WithCaller(ctx, adminrpc.Caller{Name: cmp.Or(note.Author.ID, note.Author.Name), Via: "ticket"})
	tickets, err := s.ticketsOf(ctx, system, rec, "/"+c.Name+" in note "+note.Key)
	if err != nil {
		return "", err
	}
	if answered >= 0 {
		return "", s.repeatLink(ctx, escalationsOf(tickets), note, c.Argument, &rec.Comments()[answered])
	}
	if c.Name == notemark.Link {
		answer, err := s.runLink(ctx, escalationsOf(tickets), c.Argument, nil)
		return withRemarks(answer, note, false), err
	}
	if c.Name == notemark.Escalate && c.Argument == "" {
		escalations := escalationsOf(tickets)
		if len(escalations) == 0 {
			return chooseSide(c, tickets), nil
		}
		tickets = escalations
	}
	if c.Argument != "" {
		if tickets = namedBy(tickets, c.Argument); len(tickets) == 0 {
			return wording.UnknownSide(c.Name, c.Argument), nil
		}
	}
	affected := lists.Without(tickets, func(t *ticket) bool {
		return t.shadow == nil && (c.Name != notemark.Escalate || !t.isShareable())
	})
	switch {
	case len(affected) > 1:
		return chooseSide(c, affected), nil
	case len(affected) == 0 && c.Name == notemark.Escalate:
		return wording.NotMatching(tickets[0].other), nil
	case len(affected) == 0:
		return wording.NotLinked, nil
	case c.Name == notemark.Escalate:
		answer, err := s.runEscalate(ctx, affected[0], note)
		return withRemarks(answer, note, notemark.RemarksFor(note, s.Engine.Core().Systems[affected[0].system.Name].Addressees) != ""), err
	case c.Name == notemark.Unlink:
		return s.runUnlink(ctx, affected[0])
	}
	return s.runSync(ctx, affected[0])
}

// namedBy returns the tickets of the syncs that a word in a command means. A name comes before a product, so that "jira" keeps its
// meaning when a second Jira is added to a system with that name.
func namedBy(tickets []*ticket, word string) []*ticket {
	isWord := func(name string) bool { return strings.EqualFold(name, word) }
	all := lists.Filter(tickets, func(t *ticket) bool { return slices.ContainsFunc(t.names, isWord) })
	if exact := lists.Without(all, func(t *ticket) bool { return slices.ContainsFunc(t.products, isWord) }); len(exact) > 0 {
		return exact
	}
	return all
}

// escalationsOf returns the tickets of the syncs that /link and a bare /escalate mean: those that escalate from this
// desk, or else all that are not with a customer. A customer chooses its own numbers, and must never get a ticket by them.
func escalationsOf(tickets []*ticket) []*ticket {
	isDesk := func(t *ticket) bool { return t.binding.Role() == model.RoleDesk }
	hasDesk := slices.ContainsFunc(tickets, isDesk)
	return lists.Without(tickets, func(t *ticket) bool { return t.binding.Role() == model.RoleProvider || hasDesk && !isDesk(t) })
}

// chooseSide answers a command that must name the sync of one of tickets.
func chooseSide(c notemark.Command, tickets []*ticket) string {
	return wording.ChooseSide(c.Name, lists.Map(tickets, func(t *ticket) string {
		if named := namedBy(tickets, t.names[0]); len(named) > 1 || named[0] != t {
			return string(t.system.Pact.Name)
		}
		return t.names[0]
	}))
}

// withRemarks adds to an answer that the text below the command is not sent, if the note has any.
func withRemarks(answer string, note *connectors.Entry, sent bool) string {
	if sent || notemark.Remarks(note) == "" {
		return answer
	}
	return wording.WithKeptRemarks(answer)
}

// ticketsOf returns a ticket for the given system, and for each other that has the record and takes commands.
func (s *RecordService) ticketsOf(ctx context.Context, system string, rec *connectors.Record, reason string) (all []*ticket, err error) {
	systems := s.Engine.Core().Systems
	own := systems[system]
	for _, name := range append([]string{system}, own.NeighborNames()...) {
		if !systems[name].Commands {
			continue
		}
		t := &ticket{system: s.System(name), binding: s.System(name).adaptedBinding(), rec: rec, reason: reason}
		if name != system {
			read, err := connectors.ReadOne(ctx, t.system.Source, rec.Key, t.binding.Selection())
			if connectors.ClassOf(err) == connectors.ClassNotFound {
				continue
			} else if err != nil {
				return nil, err
			}
			t.rec = &read
		}
		t.other = wording.Sides(s.Engine.Core().OtherSides(name))
		t.names, t.products = s.namesOf(t.system)
		if t.shadow, err = Read(s.Env, func(tx store.Tx) (*shadow.Record, error) { return LinkedShadow(tx, name, rec.Key) }); err != nil {
			return nil, err
		}
		all = append(all, t)
	}
	if len(all) == 0 {
		return nil, errors.New("commands were turned off")
	}
	return all, nil
}

// namesOf returns ticket.names and ticket.products. The names are those of the other members of a system's pact, or else of the
// agent's other systems in it and their owners, and that of the pact itself.
func (s *RecordService) namesOf(system *System) (names, products []string) {
	for _, site := range system.Pact.Members {
		if site != s.Site && site != model.UnnamedSite {
			names = append(names, string(site))
		}
	}
	systems := s.Engine.Core().Systems
	for _, other := range s.systemsLike(system) {
		if len(system.Pact.Members) > 1 || other.Name == system.Name || slices.Contains(systems[system.Name].Peers, other.Name) {
			continue
		}
		name, _, _ := strings.Cut(other.Name, model.RouteSeparator)
		switch company, title := systems[other.Name].Company, strings.ToLower(systems[other.Name].Title); {
		case company != "" && company != model.UnnamedSite:
			names = append(names, string(company))
		case title != "" && title != name && !strings.Contains(title, " "):
			names, products = append(names, title), append(products, title)
		}
		names = append(names, name)
	}
	return append(names, string(system.Pact.Name)), products
}

// runEscalate shares a ticket, or replaces its deleted copy. It shares no ticket that staff could not share by adding a label,
// or with entente record sync.
func (s *RecordService) runEscalate(ctx context.Context, t *ticket, note *connectors.Entry) (string, error) {
	switch {
	case t.shadow.IsFollower():
		return wording.AlreadyFollower, nil
	case t.binding.IsRestricted(t.rec):
		return wording.Restricted(t.other), nil
	}
	if field, label := binding.MissingLabel(t.binding, t.rec); field != "" {
		err := addLabel(ctx, t, field, label)
		if class := connectors.ClassOf(err); class == connectors.ClassInvalid || class == connectors.ClassDenied {
			return wording.NotTagged(t.other, label, model.FaultOf(err).Message), nil
		} else if err != nil {
			return "", err
		}
	}
	before, err := s.counterpartsOf(t)
	if err != nil {
		return "", err
	}
	obstacle, others, err := s.shareAgain(ctx, t)
	if err == nil && obstacle == "" && slices.ContainsFunc(others, isDeleted) && !slices.ContainsFunc(before, isDeleted) {
		obstacle, others, err = s.shareAgain(ctx, t) // the first request has only revealed the deletion
	}
	if err != nil || obstacle != "" {
		return obstacle, err
	}
	return escalationAnswer(t, note, before, others), nil
}

func isDeleted(c reports.Counterpart) bool { return c.End == wording.Deleted }

// shareAgain requests that a ticket is shared, and waits briefly for its copies. obstacle is the answer if it is not shared.
func (s *RecordService) shareAgain(ctx context.Context, t *ticket) (obstacle string, others []reports.Counterpart, err error) {
	before, err := s.counterpartsOf(t)
	if err != nil {
		return "", nil, err
	}
	if _, err := s.Command(func(now int64) event.Event {
		return event.SyncRequested{NowMillis: now, System: t.system.Name, Key: t.rec.Key, ShareUnlinked: true}
	}); err != nil {
		return "", nil, err
	}
	if obstacle, _, err = s.syncTicket(ctx, t); err != nil || obstacle != "" {
		return obstacle, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, answerWait)
	defer cancel()
	for {
		if others, err = s.counterpartsOf(t); err != nil {
			return "", nil, err
		}
		isSettled := len(others) > 0
		for _, c := range others {
			isBeingRead, err := s.isBeingRead(t, &c)
			if err != nil {
				return "", nil, err
			}
			isBeingReplaced := isDeleted(c) && slices.Contains(before, c)
			awaitsNumber := c.Number == "" && (c.Site != s.Site || s.Engine.Core().Systems[c.System].ShareNumber)
			isSettled = isSettled && !isBeingReplaced && (c.End != wording.NotEnded || !awaitsNumber && !isBeingRead)
		}
		if isSettled || !retry.Sleep(ctx, syncCheckInterval) {
			return "", others, nil
		}
	}
}

// counterpartsOf returns the current counterparts of a ticket.
func (s *RecordService) counterpartsOf(t *ticket) ([]reports.Counterpart, error) {
	return Read(s.Env, func(tx store.Tx) ([]reports.Counterpart, error) {
		sh, err := LinkedShadow(tx, t.system.Name, t.rec.Key)
		if err != nil || sh == nil {
			return nil, err
		}
		return reports.Counterparts(s.view(tx), t.system.Name, sh)
	})
}

// isBeingRead reports whether this agent has yet to check that a counterpart of a ticket that was linked before still exists.
func (s *RecordService) isBeingRead(t *ticket, c *reports.Counterpart) (bool, error) {
	if t.shadow == nil || c.Site != s.Site || s.System(c.System) == nil {
		return false, nil
	}
	return Read(s.Env, func(tx store.Tx) (bool, error) {
		sh, err := s.view(tx).LoadShadow(c.System, t.shadow.ID)
		if err != nil || sh == nil {
			return false, err
		}
		return waits.ReadPendingBy(tx, c.System, sh.Key, s.Now().UnixMilli())
	})
}

// escalationAnswer answers the /escalate in note, or returns "" if another note is the answer. before has the ticket's
// counterparts before the command, and others has those after it.
func escalationAnswer(t *ticket, note *connectors.Entry, before, others []reports.Counterpart) string {
	tickets := reports.Tickets(others)
	named := slices.IndexFunc(t.rec.Comments(), func(c connectors.Entry) bool { return notes.NamesAll(&c, tickets) })
	switch ended := endedAnswer(others); {
	case len(others) == 0, slices.ContainsFunc(others, isDeleted):
		return wording.NotCreatedYet(t.other)
	case ended != "":
		return ended
	case t.shadow == nil && named >= 0 && named < model.IndexOfEntry(t.rec.Comments(), note.Key): // it was unlinked
		return wording.Resumed(tickets)
	case t.shadow == nil, !slices.Equal(reports.Tickets(before), tickets):
	case t.shadow.State().IsOutOfScope() && t.binding.Notes().Links: // it gets the note that it is synced again
		return ""
	case named > model.IndexOfEntry(t.rec.Comments(), note.Key): // a macro has added the tag too
		return ""
	case named >= 0:
		return wording.AlreadyShared(tickets)
	}
	return wording.Linked(notes.RelationOfOriginal(t.binding.Role()), tickets)
}

// endedAnswer describes the first of others that changes no longer reach, or returns "".
func endedAnswer(others []reports.Counterpart) string {
	for _, c := range others {
		if c.End != wording.NotEnded {
			return wording.Ended(c.Ticket, c.End, true)
		}
	}
	return ""
}

// addLabel adds a label to the ticket in its system, and to t.rec.
func addLabel(ctx context.Context, t *ticket, field, label string) error {
	sink, ok := t.system.Source.(interface {
		connectors.Object
		connectors.Sink
	})
	if !ok {
		return &connectors.Error{Class: connectors.ClassInvalid, Message: "the system cannot be written"}
	}
	labels := connectors.SetOf(append(connectors.Elements(t.rec.Fields[field]), label))
	w := connectors.Write{Kind: connectors.WriteUpdate, Key: t.rec.Key, Select: connectors.Selection{Fields: []string{field}, Collections: []connectors.Collection{}}}
	if slices.Contains(sink.Capabilities().Deltas, field) {
		w.Deltas = map[string]connectors.Delta{field: {Add: []string{label}}}
	} else {
		w.Fields, w.IfRevision = map[string]value.Value{field: labels}, t.rec.Revision
	}
	if err := connectors.WriteOne(ctx, sink, w).Err; err != nil {
		return err
	}
	labeled := *t.rec
	labeled.Fields = maps.Clone(labeled.Fields)
	labeled.Fields[field], t.rec = labels, &labeled
	return nil
}

// runSync syncs a ticket, and answers with its state.
func (s *RecordService) runSync(ctx context.Context, t *ticket) (string, error) {
	obstacle, unsent, err := s.syncTicket(ctx, t)
	if err != nil || obstacle != "" {
		return obstacle, err
	}
	others, err := s.counterpartsOf(t)
	if err != nil {
		return "", err
	}
	if len(others) == 0 {
		return wording.NotCreatedYet(t.other), nil
	}
	return cmp.Or(endedAnswer(others), wording.UpToDate(reports.Tickets(others), unsent)), nil
}

// syncTicket syncs a ticket. obstacle is the answer if that fails.
func (s *RecordService) syncTicket(ctx context.Context, t *ticket) (obstacle string, unsent wording.Unsent, err error) {
	resp, err := s.syncLocal(ctx, t.system, t.rec, &adminv1.SyncRecordRequest{Reason: t.reason, Wait: durationpb.New(answerWait)})
	if err != nil {
		return "", unsent, err
	}
	switch resp.Cause {
	case adminv1.SyncRecordResponse_CAUSE_UNSPECIFIED:
		unsent.NewFile, unsent.LooseFiles = resp.FileWaits, lists.ContainsBy(resp.Holds, (*adminv1.Hold).GetCode, model.CodeFileLoose)
		unsent.Held = len(slices.DeleteFunc(resp.Holds, (*adminv1.Hold).GetQuiet))
		return "", unsent, nil
	case adminv1.SyncRecordResponse_CAUSE_IN_PROGRESS, adminv1.SyncRecordResponse_CAUSE_HUB_UNREACHABLE:
		return wording.Slow(t.other), unsent, nil
	case adminv1.SyncRecordResponse_CAUSE_RESTRICTED:
		return wording.Restricted(t.other), unsent, nil
	case adminv1.SyncRecordResponse_CAUSE_NO_MATCH, adminv1.SyncRecordResponse_CAUSE_OUT_OF_SCOPE:
		return wording.NotMatching(t.other), unsent, nil
	case adminv1.SyncRecordResponse_CAUSE_DELETED:
		return wording.Ended(wording.Ticket{Side: t.other}, wording.Deleted, true), unsent, nil
	}
	return wording.Held(t.other), unsent, nil
}

func (s *RecordService) runUnlink(ctx context.Context, t *ticket) (string, error) {
	others, err := s.counterpartsOf(t)
	if err != nil {
		return "", err
	}
	refusal, err := s.changeLink(ctx, t, event.LinkCommand{Record: t.shadow.ID, Unlink: true}, adminv1.LinkAction_LINK_ACTION_UNLINK)
	if err != nil || refusal.Code != "" {
		return refusalAnswer(refusal), err
	}
	return wording.UnlinkedFrom(reports.Tickets(others)), nil
}

// refusalAnswer answers a command that the core has refused. The refusal's own message is for operators, and has IDs.
func refusalAnswer(r effect.Refusal) string {
	switch r.Code {
	case effect.RefusedRecordDeleted:
		return wording.OtherIsDeleted
	case effect.RefusedMergeState:
		return wording.OtherIsMerged
	}
	return wording.LinkRefused
}

// changeLink sends a command for a ticket to the core. A temporary refusal is an error.
func (s *RecordService) changeLink(ctx context.Context, t *ticket, e event.LinkCommand, action adminv1.LinkAction) (effect.Refusal, error) {
	result, err := s.Command(func(now int64) event.Event {
		e.NowMillis, e.System, e.Key = now, t.system.Name, t.rec.Key
		return e
	})
	switch {
	case err != nil:
		return effect.Refusal{}, err
	case result.Refusal.Temporary:
		return effect.Refusal{}, errors.New(result.Refusal.Message)
	case result == effect.CommandResult{}:
		s.Audit(ctx, linkActions[action], t.reason, "pact", string(t.system.Pact.Name), "system", t.system.Name, "record", e.Record.String(), "other", string(t.rec.Key))
	}
	return result.Refusal, nil
}

// repeatLink runs an answered /link again if a restore has lost its link, and neither of its tickets has a pair key that
// shows the link.
func (s *RecordService) repeatLink(ctx context.Context, tickets []*ticket, note *connectors.Entry, number string, answer *connectors.Entry) error {
	isRevoked := func(e connectors.Entry) bool {
		c, _ := notemark.ParseCommand(&e)
		return c.Name == notemark.Unlink && !e.At.Before(note.At)
	}
	if _, linked := relationIn(answer, wording.Ticket{}); !linked {
		return nil
	}
	for _, t := range tickets {
		if t.shadow != nil || len(t.system.Pact.Members) > 1 || slices.ContainsFunc(t.rec.Comments(), isRevoked) {
			continue
		}
		lost, err := Read(s.Env, func(tx store.Tx) (bool, error) {
			return core.MayHaveLostLink(tx, s.Engine.Core(), t.system.Name, t.rec.Key)
		})
		if lost {
			_, err = s.runLink(ctx, []*ticket{t}, number, answer)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// relationIn returns the result of [wording.RelationIn] for the answer to a command.
func relationIn(answer *connectors.Entry, other wording.Ticket) (wording.Relation, bool) {
	return wording.RelationIn(cmp.Or(markup.Format(answer.Format), markup.Plain), answer.Body, other)
}

// runLink links a ticket to the record that another system offers under a number. The ticket becomes a follower,
// unless it may be shared and is the record's first ticket. If the command has an earlier answer, it does only what that says.
func (s *RecordService) runLink(ctx context.Context, tickets []*ticket, number string, earlier *connectors.Entry) (string, error) {
	if number == "" {
		return wording.NoNumber, nil
	}
	for _, t := range tickets {
		if err := s.offerOwnRecord(ctx, t, number); err != nil {
			return "", err
		}
	}
	var offers []offer
	var t *ticket
	var first bool
	err := s.Store.View(func(tx store.Tx) (err error) {
		for _, candidate := range tickets {
			found, err := s.findOffers(tx, candidate.system, number)
			if err != nil {
				return err
			}
			if offers = append(offers, found...); len(found) > 0 {
				t = candidate
			}
		}
		if len(offers) == 1 {
			first, err = s.isUnclaimed(tx, &offers[0], t.rec.Key)
		}
		return err
	})
	switch {
	case err != nil:
		return "", err
	case len(offers) == 0 && len(tickets) == 1 && tickets[0].shadow != nil:
		// The other record may well exist, because offerOwnRecord offers nothing to a linked ticket.
		return wording.AlreadyLinked, nil
	case len(offers) == 0:
		return wording.UnknownNumber(number), nil
	case len(offers) > 1:
		return wording.AmbiguousNumber(number), nil
	case earlier != nil:
		relation, found := relationIn(earlier, offers[0].link)
		if !found { // it was for another sync
			return "", nil
		}
		first = first && relation != wording.Follows
	}
	return s.linkTo(ctx, t, &offers[0], first)
}

// offerOwnRecord shares the record with a number in the site's own systems behind a desk, which share theirs only on
// request. The desk creates no copy of it. The gate still refuses a restricted record.
func (s *RecordService) offerOwnRecord(ctx context.Context, t *ticket, number string) error {
	hasPartner := len(t.system.Pact.Members) > 1 || s.Engine.Core().Systems[t.system.Name].Company != ""
	if t.binding.Role() != model.RoleDesk || hasPartner || t.shadow != nil {
		return nil
	}
	for _, team := range s.systemsLike(t.system) {
		b := team.adaptedBinding()
		if b.Role() == model.RoleDesk || !b.Manual() {
			continue
		}
		name, address := splitAddress(number)
		rec, err := s.readLocal(ctx, team, name, b.Selection(), CodeUnknownRecord)
		if adminrpc.CodeOf(err) == CodeUnknownRecord || err == nil && address != "" && rec.URL != address {
			continue
		} else if err != nil {
			return err
		}
		if _, err := s.syncLocal(ctx, team, rec, &adminv1.SyncRecordRequest{Reason: t.reason, Wait: durationpb.New(answerWait)}); err != nil {
			return err
		}
	}
	return nil
}

// hasOtherLink reports whether a ticket is linked in another pact, or may be.
func (s *RecordService) hasOtherLink(t *ticket) bool {
	return slices.ContainsFunc(s.Engine.Core().Systems[t.system.Name].Neighbors, func(n model.Neighbor) bool {
		sh, err := Read(s.Env, func(tx store.Tx) (*shadow.Record, error) { return LinkedShadow(tx, n.System, t.rec.Key) })
		return !n.Passes && (err != nil || sh != nil)
	})
}

// linkTo is runLink for one offer. first is the result of isUnclaimed.
func (s *RecordService) linkTo(ctx context.Context, t *ticket, o *offer, first bool) (string, error) {
	follows, hasNeighbors := t.shadow.IsFollower(), len(s.Engine.Core().Systems[t.system.Name].Neighbors) > 0
	switch {
	case t.shadow != nil && t.shadow.Shared() != o.Record:
		return wording.AlreadyLinked, nil
	case t.binding.IsRestricted(t.rec):
		return wording.Restricted(t.other), nil
	case t.shadow != nil:
	case t.binding.Role() != model.RoleDesk && !t.isShareable() && hasNeighbors: // it may be the ticket of another partner
		return wording.NotMatching(t.other), nil
	default:
		e, action := event.LinkCommand{Record: o.Record, Local: t.rec.Fields}, adminv1.LinkAction_LINK_ACTION_LINK
		if follows = !first || !t.isShareable() || t.binding.Role() != model.RoleDesk && s.hasOtherLink(t); follows {
			e.Follow, action = o.System, adminv1.LinkAction_LINK_ACTION_FOLLOW
		}
		refusal, err := s.changeLink(ctx, t, e, action)
		if !follows && refusal.Code == effect.RefusedAlreadyLinked { // the agent has just created a copy
			return s.linkTo(ctx, t, o, false)
		}
		if err != nil || refusal.Code != "" {
			return refusalAnswer(refusal), err
		}
	}
	if follows {
		return wording.Linked(wording.Follows, []wording.Ticket{o.link}), nil
	}
	return wording.NowLinked(o.link), nil
}
