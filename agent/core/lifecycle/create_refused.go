package lifecycle

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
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
func suspectOf(t *txn.Txn, system string, f crdt.Field, blamed string) suspect {
	p, s := t.PactOf(system), suspect{name: string(f)}
	field, ok := p.FieldForRegister(f)
	if !ok {
		return s
	}
	s.named = blamed != "" && slices.Contains(t.Config.Systems[system].Binding.Locals(field.Name), blamed)
	// Many systems create records only in some statuses, so even a required enum may follow later.
	s.optional = (!field.Required || field.Type == pact.TypeEnum) && !slices.Contains(p.Key, field.Name) &&
		field.Type != pact.TypeCounter && field.Type != pact.TypeConsent && !field.Exact
	switch field.Type {
	case pact.TypePerson:
		s.kind = people
	case pact.TypeEnum:
		s.kind = enums
	case pact.TypeTextSet, pact.TypeDate, pact.TypeDateTime, pact.TypeNumber, pact.TypeDecimal, pact.TypeBool:
		s.kind = details
	case pact.TypeRef, pact.TypeRefSet:
		if p.Target(field) == p.Record {
			s.kind = details
		}
	case pact.TypeText, pact.TypeRichText:
		s.kind = texts
	}
	return s
}

// HandleRefusedCreate handles a create, or the lookup before it, that the system refused. It tries again with
// fewer fields, or else holds the record.
func HandleRefusedCreate(t *txn.Txn, system string, in *plan.Intent, fault *model.Fault) error {
	if fault.Taken && !fault.KeyTaken {
		if err := refs.ClaimUniqueValues(t, system, in); err != nil {
			return err
		}
	}
	if in.MayExist || fault.Taken { // without a taken value, the system would make one up
		return holdRefused(t, system, in, fault)
	}
	switch missing, required, err := links.AwaitMissingTargets(t, system, in); {
	case err != nil:
		return err
	case required:
		return holdRefused(t, system, in, fault)
	case len(missing) > 0 && fault.ForeignKey: // rows of a cycle are created first, and refer to each other later
		if _, searching, err := loadSearch(t, system, in.Record); err != nil {
			return err
		} else if searching { // the system has refused the row without them too
			return holdRefused(t, system, in, fault)
		}
		if err := deferFields(t, system, in, missing, fault.Message); err != nil {
			return err
		}
		return enqueueFirst(t, system, in.Record)
	}
	switch cause, err := refs.ExplainRefusal(t, system, in, fault.Field); {
	case err != nil:
		return err
	case cause == refs.TargetArrived:
		return enqueueFirst(t, system, in.Record)
	case cause == refs.TargetMissing || fault.ForeignKey: // without its type, a subtask would become a task
		return holdRefused(t, system, in, fault)
	}
	if repeated, err := retryWithFewerFields(t, system, in, fault); err != nil || repeated {
		return err
	}
	return holdRefused(t, system, in, fault)
}

func loadSearch(t *txn.Txn, system string, id crdt.RecordID) (*agentv1.CreateSearch, bool, error) {
	s, err := waits.LoadHolds(t.Tx, system, id)
	if s.Search == nil {
		return new(agentv1.CreateSearch), false, err
	}
	return proto.CloneOf(s.Search), true, err
}

// retryWithFewerFields schedules the next attempt of a create, and reports whether there is one. After a
// search has failed, other records with the same error skip theirs until they are retried, so that one
// missing setting does not multiply the calls of a bulk load.
func retryWithFewerFields(t *txn.Txn, system string, in *plan.Intent, fault *model.Fault) (bool, error) {
	search, started, err := loadSearch(t, system, in.Record)
	if err != nil {
		return false, err
	}
	held, err := waits.HoldsOfRecord(t.Tx, system, in.Record)
	if err != nil {
		return false, err
	}
	if !started {
		search.Message = fault.Message
		failed, ok, err := loadSearch(t, system, crdt.RecordID{})
		if err != nil || ok && failed.Message == fault.Message && !slices.ContainsFunc(held, func(h model.Hold) bool { return h.Refusal.Due }) {
			return false, err
		}
	}
	var suspects []suspect
	for _, f := range in.Fields.Keys() {
		suspects = append(suspects, suspectOf(t, system, f, fault.Field))
	}
	for _, h := range held {
		if h.Code == model.CodeDeferred {
			s := suspectOf(t, system, h.Field, fault.Field)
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
		return false, waits.SetSearch(t, system, crdt.RecordID{}, &agentv1.CreateSearch{Message: search.Message})
	}
	if err := deferFields(t, system, in, omit, search.Message); err != nil {
		return false, err
	}
	if err := waits.SetSearch(t, system, in.Record, search); err != nil {
		return false, err
	}
	return true, enqueueFirst(t, system, in.Record)
}

// enqueueFirst queues a create ahead of the backlog.
func enqueueFirst(t *txn.Txn, system string, id crdt.RecordID) error {
	return waits.EnqueueItem(t, system, model.RecordItem(id), t.Now, true, waits.CauseOther)
}

// deferFields makes the next attempt of the create in leave out exactly the fields in omit.
func deferFields(t *txn.Txn, system string, in *plan.Intent, omit []string, reason string) error {
	held, err := waits.HoldsOfRecord(t.Tx, system, in.Record)
	if err != nil {
		return err
	}
	for _, h := range held {
		if h.Code != model.CodeDeferred || slices.Contains(omit, string(h.Field)) {
			continue
		}
		if err := waits.CloseHold(t, system, in.Record, h.Field); err != nil {
			return err
		}
	}
	for f, w := range in.Fields.All() {
		if !slices.Contains(omit, string(f)) {
			continue
		}
		if err := waits.OpenHold(t, model.Hold{
			System: system, Record: in.Record, Field: f, Code: model.CodeDeferred, Quiet: true, Version: w.Version.ID,
			Message: "the field is set after the create, because the system rejected the create with it: " + reason,
		}); err != nil {
			return err
		}
	}
	return nil
}

// holdRefused holds a record whose create the system refused. Its retry starts with all fields again.
func holdRefused(t *txn.Txn, system string, in *plan.Intent, fault *model.Fault) error {
	if err := endSearch(t, system, in); err != nil {
		return err
	}
	return holdCreate(t, system, in, model.CodeCreateRefused, fault)
}

// endSearch makes the next attempt of a create have all fields.
func endSearch(t *txn.Txn, system string, in *plan.Intent) error {
	if err := deferFields(t, system, in, nil, ""); err != nil {
		return err
	}
	return forgetSearch(t, system, in.Record)
}

// maxFailedCreates is the number of ambiguous attempts without an effect after which a create is held.
const maxFailedCreates = 3

const failedMessage = "the system failed to create the record, with a server error or no response; it is retried"

// holdIfKeepsFailing treats a create as refused if several attempts, of which in is the last, were ambiguous
// and had no effect. Each attempt waits for its deadline, so the fields are searched only once, and the
// record is held meanwhile.
func holdIfKeepsFailing(t *txn.Txn, system string, in *plan.Intent) error {
	if !in.Ambiguous() || in.Reply == plan.ReplyBounced {
		return nil
	}
	attempts, err := intents.UnconfirmedWrites(t, system, in.Record)
	if err != nil {
		return err
	}
	attempts = slices.DeleteFunc(attempts, func(a *plan.Intent) bool {
		return a.Kind != connectors.WriteCreate || a.Reply == plan.ReplyBounced
	})
	if len(attempts) < maxFailedCreates {
		return nil
	}
	// After a timeout or a crash, which say nothing about the fields, these attempts have all of them.
	repeat := len(attempts) <= maxFailedCreates+len(invalidStages)
	if repeat && in.Reply == plan.ReplyFailed {
		if repeat, err = retryWithFewerFields(t, system, in, &model.Fault{Message: failedMessage}); err != nil {
			return err
		}
	}
	if err := holdCreate(t, system, in, model.CodeFailed, &model.Fault{Message: failedMessage}); err != nil {
		return err
	}
	if !repeat {
		return endSearch(t, system, in)
	}
	h, _, err := waits.LoadHold(t, system, in.Record, "")
	if err != nil {
		return err
	}
	_, err = waits.Release(t, h)
	return err
}

// holdCreate opens or renews the hold of a create, which is then retried as a refused write.
func holdCreate(t *txn.Txn, system string, in *plan.Intent, code string, fault *model.Fault) error {
	life, err := t.DesiredRegister(record.Key(t.PactOf(system), in.Record, crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	h := model.Hold{System: system, Record: in.Record, Key: in.Key, Code: code, Message: fault.Message, Version: life.Op.ID()}
	if err := waits.Refuse(t, h, model.RefusalCause{Parent: in.Record, Denied: fault.Class == connectors.ClassDenied, Blocked: fault.IsBlocked()}); err != nil {
		return err
	}
	return waits.EnqueueNow(t, system, intents.WorkItem(in)) // to alert the records that wait for this one
}

// forgetSearch deletes the searches of the given records. The zero ID stands for the last one that failed.
func forgetSearch(t *txn.Txn, system string, ids ...crdt.RecordID) error {

	for _, id := range ids {
		if err := waits.SetSearch(t, system, id, nil); err != nil {
			return err
		}
	}
	return nil
}
