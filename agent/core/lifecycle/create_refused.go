package lifecycle

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// A refused create is repeated without the optional fields that may be at fault. Updates write those
// afterward, so only a field that is refused again gets a hold. Systems often name no field or the wrong
// one, so the agent also leaves out whole kinds of fields. It tries each kind alone first, because some
// fields can be set only by the create.

// fieldKinds is a set of kinds of fields.
type fieldKinds uint8

const (
	people fieldKinds = 1 << iota
	enums
	details // sets, references, dates, numbers and flags
	texts
)

// The kinds that successive attempts leave out. A denial is rarely about a field, so it gets fewer.
var (
	invalidStages = []fieldKinds{0, people, enums, details, texts, people | enums, people | enums | details, people | enums | details | texts}
	deniedStages  = []fieldKinds{0, people, people | enums | details, people | enums | details | texts}
)

// A suspect is a field of a refused create.
type suspect struct {
	name     string
	optional bool       // the record may be created without it
	kind     fieldKinds // 0 if it is left out only when the system names it
	omitted  bool       // the refused attempt lacked it
	named    bool       // the system's error names it
}

// nextOmission returns the fields that the next attempt leaves out, and records that in search. It reports
// false if nothing is left to try.
func nextOmission(search *agentv1.CreateSearch, suspects []suspect, stages []fieldKinds) (omit []string, ok bool) {
	var present fieldKinds
	var omitted []string
	for _, s := range suspects {
		switch {
		case !s.named || !s.optional || slices.Contains(search.Needed, s.name):
		case s.omitted: // the system requires it
			search.Needed = append(search.Needed, s.name)
		default:
			search.Blamed = append(search.Blamed, s.name)
		}
		if s.omitted {
			omitted = append(omitted, s.name)
		}
		if s.optional && !slices.Contains(search.Needed, s.name) && !slices.Contains(search.Blamed, s.name) {
			present |= s.kind
		}
	}
	for first := int(search.Stage); int(search.Stage) < len(stages); search.Stage++ {
		stage := stages[search.Stage] & present
		if int(search.Stage) > first && slices.ContainsFunc(stages[:search.Stage], func(k fieldKinds) bool { return k&present == stage }) {
			continue
		}
		omit = nil
		for _, s := range suspects {
			if s.optional && !slices.Contains(search.Needed, s.name) && (s.kind&stage != 0 || slices.Contains(search.Blamed, s.name)) {
				omit = append(omit, s.name)
			}
		}
		if len(omit) < len(suspects) && !slices.Equal(omit, omitted) {
			return omit, true
		}
	}
	return nil, false
}

// suspectOf describes the register f of a create whose error names the local field blamed.
func suspectOf(p *plan.Planner, f crdt.Field, blamed string) suspect {
	s := suspect{name: string(f)}
	field, ok := p.Pact.FieldForRegister(f)
	if !ok {
		return s
	}
	s.named = blamed != "" && slices.Contains(p.Locals(field.Name), blamed)
	// Many systems create records only in some statuses, so even a required enum may follow later.
	s.optional = (!field.Required || field.Type == pact.TypeEnum) && !slices.Contains(p.Pact.Key, field.Name) &&
		field.Type != pact.TypeCounter && field.Type != pact.TypeConsent && !field.Exact
	switch field.Type {
	case pact.TypePerson:
		s.kind = people
	case pact.TypeEnum:
		s.kind = enums
	case pact.TypeTextSet, pact.TypeDate, pact.TypeDateTime, pact.TypeNumber, pact.TypeDecimal, pact.TypeBool:
		s.kind = details
	case pact.TypeRef, pact.TypeRefSet:
		if p.Pact.Target(field) == p.Pact.Record {
			s.kind = details
		}
	case pact.TypeText, pact.TypeRichText:
		s.kind = texts
	}
	return s
}

// HandleRefusedCreate handles a create, or the lookup before it, that the system refused. It tries again with
// fewer fields, or else holds the record.
func HandleRefusedCreate(p *plan.Planner, in *plan.Intent, fault model.Fault, refs plan.RefusedReferences) {
	if !strings.Contains(fault.Message, fault.Field) { // the hold is on the whole record
		fault.Message = fault.Field + ": " + fault.Message
	}
	if fault.Taken && !fault.KeyTaken {
		p.Do(plan.ClaimUniqueValues{Intent: in})
	}
	if in.MayExist || fault.Taken { // without a taken value, the system would make one up
		holdRefused(p, in, &fault)
		return
	}
	var missing []string
	for _, d := range refs.MissingKeys { // the arrival of its target retries the create
		p.Do(plan.Await{Until: d.Until[0], Referrer: plan.SharedPlace(p.System, p.ID)})
		missing = append(missing, string(d.Field))
	}
	cyclic := len(missing) > 0 && fault.ForeignKey // rows of a cycle are created first, and refer to each other later
	switch {
	case refs.KeyRequired, cyclic && p.Record(p.ID).Holds.Search != nil: // the system has refused the row without them too
		holdRefused(p, in, &fault)
	case cyclic:
		deferFields(p, in, missing, fault.Message)
		enqueueFirst(p)
	case refs.Arrived != "":
		p.CloseHold(p.ID, refs.Arrived)
		enqueueFirst(p)
	case refs.TargetMissing, fault.ForeignKey, !retryWithFewerFields(p, in, &fault): // without its type, a subtask would become a task
		holdRefused(p, in, &fault)
	}
}

// retryWithFewerFields schedules the next attempt of a create, and reports whether there is one. After a
// search has failed, other records with the same error skip theirs until they are retried, so that one
// missing setting does not multiply the calls of a bulk load.
func retryWithFewerFields(p *plan.Planner, in *plan.Intent, fault *model.Fault) bool {
	started := p.Record(p.ID).Holds.Search != nil
	search := cmp.Or(proto.CloneOf(p.Record(p.ID).Holds.Search), new(agentv1.CreateSearch))
	held := p.Record(in.Record).Holds.Open
	if !started {
		search.Message = fault.Message
		failed := p.Record(crdt.RecordID{}).Holds.Search // the last search that failed
		if failed != nil && failed.Message == fault.Message && !slices.ContainsFunc(held, func(h *model.Hold) bool { return h.Refusal.Due }) {
			return false
		}
	}
	var suspects []suspect
	for _, f := range in.Fields.Keys() {
		suspects = append(suspects, suspectOf(p, f, fault.Field))
	}
	for _, h := range held {
		if h.Code == model.CodeDeferred {
			s := suspectOf(p, h.Field, fault.Field)
			s.omitted = true
			suspects = append(suspects, s)
		}
	}
	stages := invalidStages
	if fault.Class == connectors.ClassDenied {
		stages = deniedStages
	}
	omit, ok := nextOmission(search, suspects, stages)
	if !ok {
		fault.Message = search.Message // later errors may be about the omitted fields
		p.SetSearch(crdt.RecordID{}, &agentv1.CreateSearch{Message: search.Message})
		return false
	}
	deferFields(p, in, omit, search.Message)
	p.SetSearch(in.Record, search)
	enqueueFirst(p)
	return true
}

// deferFields makes the next attempt of the create in leave out exactly the fields in omit.
func deferFields(p *plan.Planner, in *plan.Intent, omit []string, reason string) {
	for _, h := range p.Record(in.Record).Holds.Open {
		if h.Code != model.CodeDeferred || slices.Contains(omit, string(h.Field)) {
			continue
		}
		p.CloseHold(in.Record, h.Field)
	}
	for f, w := range in.Fields.All() {
		if !slices.Contains(omit, string(f)) {
			continue
		}
		p.OpenHold(model.Hold{
			Record: in.Record, Field: f, Code: model.CodeDeferred, Quiet: true, Version: w.Version.ID,
			Message: "the field is set after the create, because the system rejected the create with it: " + reason,
		})
	}
}

// holdRefused holds a record whose create the system refused. Its retry starts with all fields again.
func holdRefused(p *plan.Planner, in *plan.Intent, fault *model.Fault) {
	endSearch(p, in)
	holdCreate(p, in, model.CodeCreateRefused, fault)
}

// endSearch makes the next attempt of a create have all fields.
func endSearch(p *plan.Planner, in *plan.Intent) {
	deferFields(p, in, nil, "")
	p.SetSearch(p.ID, nil)
}

// maxFailedCreates is the number of ambiguous attempts without an effect after which a create is held.
const maxFailedCreates = 3

const failedMessage = "the system failed to create the record, with a server error or no response; it is retried"

// holdIfKeepsFailing treats a create as refused if several attempts, of which in is the last, were ambiguous
// and had no effect. Each attempt waits for its deadline, so the fields are searched only once, and the
// record is held meanwhile.
func holdIfKeepsFailing(p *CreateInput, in *plan.Intent) {
	if !in.Ambiguous() || in.Reply == plan.ReplyBounced {
		return
	}
	attempts := p.Record(in.Record).Unconfirmed
	attempts = lists.Without(attempts, func(a *plan.Intent) bool {
		return a.Kind != connectors.WriteCreate || a.Reply == plan.ReplyBounced
	})
	if len(attempts) < maxFailedCreates {
		return
	}
	// After a timeout or a crash, which say nothing about the fields, these attempts have all of them.
	repeat := len(attempts) <= maxFailedCreates+len(invalidStages)
	if repeat && in.Reply == plan.ReplyFailed {
		repeat = retryWithFewerFields(p.Planner, in, &model.Fault{Message: failedMessage})
	}
	holdCreate(p.Planner, in, model.CodeFailed, &model.Fault{Message: failedMessage})
	if !repeat {
		endSearch(p.Planner, in)
		return
	}
	h, _ := p.Hold(in.Record, "")
	p.Release(h)
}

// holdCreate opens or renews the hold of a create, which is then retried as a refused write.
func holdCreate(p *plan.Planner, in *plan.Intent, code string, fault *model.Fault) {
	life := p.Life(in.Record)
	h := model.Hold{Record: in.Record, Key: in.Key, Code: code, Message: fault.Message, Version: life.Op.ID()}
	p.Refuse(h, model.RefusalCause{Parent: in.Record, Denied: fault.Class == connectors.ClassDenied, Blocked: fault.IsBlocked()})
	p.Enqueue(plan.WorkItem(in)) // to alert the records that wait for this one
}

// enqueueFirst queues the create ahead of the backlog.
func enqueueFirst(p *plan.Planner) {
	p.Do(plan.Wait{Place: plan.SharedPlace(p.System, p.ID), AtMillis: p.Now, Fresh: true})
}
