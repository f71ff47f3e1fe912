package plan

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value/literal"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file decides what happens to one row while its table is in a migration. Package migration explains the phases, and moves
// the table through them. [Migrated.Decide] has the decision. captureMigrated applies it to a field of a linked row, and
// holdRowForMigration to a row that is inserted or deleted.

// NoteMigrated is the action that tells the migration of a field, or of the rows if Field is "", what a read has found.
type NoteMigrated struct {
	Field crdt.Field
	// Checked is true if a local change has begun to wait for the end of a round, and Rewritten if its old value was not blank.
	Checked, Rewritten bool
	// Irreversible is true if the old value does not fit the column's new type.
	Irreversible bool
	// Agreed is true if a waiting local value has become equal to the shared value.
	Agreed bool
}

func (NoteMigrated) isAction() {}

// Migrated describes a difference between a row and the pact, in a table that is in a migration.
type Migrated struct {
	Phase agentv1.Migration_Phase
	// OfRows is true if the migration is about all rows, and not about one column.
	OfRows bool
	// Paired is true if another system of the agent is about to take its turn in a migration of rows.
	Paired bool
	// InRound is true if a round is counting the changed rows. Cleared is true if the difference has waited for such a round.
	InRound, Cleared bool
	// WholeRow is true if the row was inserted or deleted. Otherwise one of its fields differs.
	WholeRow bool
	// Local is true if the change was made here, and Received if the pact has a newer version. Both may be true.
	Local, Received bool
}

// MigratedAction is the decision about a [Migrated] difference.
type MigratedAction string

// The values of MigratedAction. Those that hold the change are the codes of their holds.
const (
	MigratedUnaffected MigratedAction = ""       // the migration has no say
	MigratedSync       MigratedAction = "sync"   // sync the change as usual, also if it has waited
	MigratedSend       MigratedAction = "send"   // send the local value over the pact's version
	MigratedRevert     MigratedAction = "revert" // write the pact's value over the local value
	MigratedCheck      MigratedAction = model.CodeMigrationChecking
	MigratedWait       MigratedAction = model.CodeMigrationWaiting
	MigratedReview     MigratedAction = model.CodeMigrationReview
	MigratedAsk        MigratedAction = model.CodeMigrationDiffers
)

// Decide returns what happens to the difference.
func (d Migrated) Decide() MigratedAction {
	switch d.Phase {
	case agentv1.Migration_PHASE_DONE:
		return MigratedUnaffected
	case agentv1.Migration_PHASE_CHECKING:
		// Between rounds only a local edit of a field waits, and thereby begins the next round.
		if !d.Cleared && (d.InRound || d.Local && !d.WholeRow) {
			return MigratedCheck
		}
		return MigratedUnaffected
	default:
		if d.OfRows {
			return d.decideForRows()
		}
		return d.decideForColumn()
	}
}

func (d Migrated) decideForRows() MigratedAction {
	switch {
	case d.Phase == agentv1.Migration_PHASE_WAITING && d.Paired:
		return MigratedCheck
	case d.Phase == agentv1.Migration_PHASE_RELEASING && d.Local && d.Received:
		return MigratedAsk
	case d.Phase == agentv1.Migration_PHASE_RELEASING, d.Phase == agentv1.Migration_PHASE_SENDING:
		return MigratedSync
	}
	return MigratedReview
}

// decideForColumn never lets a value pass that may be in another unit than the column that it would reach.
func (d Migrated) decideForColumn() MigratedAction {
	switch d.Phase {
	case agentv1.Migration_PHASE_SENDING:
		switch {
		case !d.WholeRow:
			return MigratedSend // the others overwrite nothing with it, but compare
		case d.Local:
			return MigratedSync
		}
	case agentv1.Migration_PHASE_COMPARING:
		if d.WholeRow { // the pact has the sender's new value, or lacks the row
			return MigratedSync
		}
	case agentv1.Migration_PHASE_RELEASING:
		if !d.Received {
			return MigratedSync
		}
	case agentv1.Migration_PHASE_REVERTING:
		switch {
		case !d.Local:
			return MigratedSync
		case !d.WholeRow:
			return MigratedRevert
		}
	default:
		return MigratedWait
	}
	return MigratedAsk
}

var migrationMessages = map[MigratedAction]string{
	MigratedCheck:  "the change waits until the table has been compared after a migration",
	MigratedWait:   "the column has a new type here, and its values wait until the other database has migrated too",
	MigratedReview: "the change was made in only one database during a migration",
	MigratedAsk:    "the databases differ after a migration, and it is unknown which value is right",
}

// decideIn completes d with the facts about m, which may be nil, and decides. h is the hold that the difference has so far.
func decideIn(m *model.Migration, d Migrated, h *model.Hold) MigratedAction {
	if m == nil {
		return MigratedUnaffected
	}
	d.Phase, d.OfRows, d.Paired, d.InRound = m.Phase, m.Field == "", m.Paired, m.RoundMillis != 0
	d.Cleared = h.IsOfMigration() && (h.Code != model.CodeMigrationChecking || h.SinceMillis <= m.ClearedMillis)
	return d.Decide()
}

// decideLeftover decides on a difference that no migration affects. If it has missed the end of its migration, it asks.
func decideLeftover(h *model.Hold) MigratedAction {
	if h.IsOfMigration() && h.Code != model.CodeMigrationChecking {
		return MigratedAsk
	}
	return MigratedUnaffected
}

// captureMigrated handles a field of a linked row that a migration affects. It reports false if the usual rules are to capture
// the field.
func captureMigrated(p *FieldPlanner, f crdt.Field) (handled bool) {
	schema := p.State.GetSchema()
	if len(schema.GetMigrations()) == 0 {
		return false
	}
	h, _ := fieldHold(p, f)
	column, rows := model.ActiveMigration(schema, ruleOf(f)), model.ActiveMigration(schema, "")
	// Two kinds of holds could not be opened again, and keep the field from syncing anyway.
	if _, braked := h.Brake(); braked || h.Code == model.CodeCounterAmbiguous || column == nil && rows == nil && !h.IsOfMigration() {
		return false
	}
	observed, complete := p.Observed(f)
	if !complete {
		return h.IsOfMigration()
	}
	kind, old := KindOf(p.Pact, f), p.Shadow.Field(f).Observed
	version, received := newestVersion(p, f)
	d := Migrated{Local: old == "" || !old.Equal(observed), Received: received}
	if d.Local && h.Code == model.CodeMigrationChecking && !h.Outgoing { // the edit has not waited as long as the received value
		closeFieldHold(p, f)
		h = model.Hold{}
	}
	m, action := decideField(p, f, d, &h)
	// A counter that equals the sum by chance still has a delta to send, unless a migration is known to have changed it.
	trustsEqual := kind.Versioned() || action != MigratedCheck && action != MigratedUnaffected
	switch {
	case !d.Local && (!d.Received || !p.Sys.Binding.Receives(f) || !h.Outgoing && isFieldSkipped(p, f)):
		closeAgreed(p, m, &h)
		return false
	case kind.agrees(p, f, observed) && trustsEqual:
		if closeAgreed(p, m, &h); !kind.Versioned() {
			sum, _ := sumOf(p, f) // agrees has checked it
			setSynced(p, f, observed, p.VersionOf(&sum.Newest.Register))
		}
		return false
	case migrationMessages[action] != "":
		if column != nil && d.Local && (!h.IsOfMigration() || !h.Outgoing) {
			before := old.Tuple()
			p.Do(NoteMigrated{Field: ruleOf(f), Checked: action == MigratedCheck, Rewritten: !IsBlank(before), Irreversible: !fitsColumn(column, before)})
		}
		next := model.Hold{Field: f, Code: string(action), Message: migrationMessages[action], Quiet: action == MigratedCheck}
		if next.Outgoing = d.Local || action == MigratedAsk; !next.Outgoing {
			next.Version = version
		}
		openFieldHold(p, next)
		return true
	}
	if h.IsOfMigration() {
		closeFieldHold(p, f)
		p.DropApproval(p.Shadow.ID, f)
	}
	if action == MigratedRevert {
		kind.discardLocal(p, f, observed)
	}
	return action == MigratedSend && sendMigrated(p, f, observed)
}

// decideField asks the operator's answer, the column's migration and the rows' migration in turn. m is the migration that has
// decided, or nil.
func decideField(p *FieldPlanner, f crdt.Field, d Migrated, h *model.Hold) (m *model.Migration, action MigratedAction) {
	switch answer := p.Record(p.Shadow.ID).Holds.Approval(f); {
	case h.IsOfMigration() && answer.Approves(h) && answer.Choice == model.ChooseMine:
		return nil, MigratedSend
	case h.IsOfMigration() && answer.Approves(h):
		return nil, MigratedRevert
	case h.Code == model.CodeMigrationDiffers:
		return nil, MigratedAsk
	}
	for _, of := range [...]crdt.Field{ruleOf(f), ""} {
		m = model.ActiveMigration(p.State.GetSchema(), of)
		if action = decideIn(m, d, h); action != MigratedUnaffected {
			return m, action
		}
	}
	return nil, decideLeftover(h)
}

// newestVersion returns the pact's newest op of f, and whether the shadow lacks its value.
func newestVersion(p *FieldPlanner, f crdt.Field) (op crdt.OpID, received bool) {
	if KindOf(p.Pact, f).Versioned() {
		r := sourceRegister(p, f)
		return r.Op.ID(), compareVersion(r, p.Shadow.Field(f).Version) == VersionNewer
	}
	sum, problem := sumOf(p, f)
	return sum.Newest.Op.ID(), problem == nil && !sum.Newest.IsZero() && numberOf(p, f, p.Shadow.Field(f).Observed.Tuple()) != sum.Sum
}

// closeAgreed closes h if it is the hold of a migration, because its field no longer differs. m may be nil.
func closeAgreed(p *FieldPlanner, m *model.Migration, h *model.Hold) {
	if !h.IsOfMigration() {
		return
	}
	closeFieldHold(p, h.Field)
	p.DropApproval(p.Shadow.ID, h.Field)
	if m.GetPhase() == agentv1.Migration_PHASE_WAITING && h.Outgoing && !m.Agreed {
		p.Do(NoteMigrated{Field: crdt.Field(m.Field), Agreed: true})
	}
}

// sendMigrated makes the local value of f the pact's value, and reports whether the binding sends f. For a counter, the number
// becomes the total.
func sendMigrated(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	if !sendsField(p, f) {
		return false
	}
	val, problem := outgoingValue(p, f, observed)
	if problem != nil {
		holdProblem(p, f, problem)
		return true
	}
	if KindOf(p.Pact, f).Versioned() {
		emitEditOver(p, f, observed, val, desiredRegister(p, f), EditTime{Class: crdt.EvidencePoll})
		return true
	}
	if sum, problem := sumOf(p, f); problem != nil {
		holdProblem(p, f, problem)
	} else if !val.IsNull() {
		emitCounterRegister(p, f, crdt.BaselineField(f), sum.NewBaseline(val.AsInt()).Value(), observed, sum.BaselineRegister)
	}
	return true
}

// IsBlank reports whether local values are null, empty or zero. Most rewrites leave such a value as it is.
func IsBlank(local model.Tuple) bool {
	for _, v := range local.All() {
		if text, ok := literal.Format(v); !v.IsNull() && (!ok || strings.Trim(text, "0.") != "") {
			return false
		}
	}
	return true
}

// fitsColumn reports whether the column of m could store its old values again.
func fitsColumn(m *model.Migration, old model.Tuple) bool {
	for _, v := range old.All() {
		text, _ := literal.Format(v)
		_, isNumber := literal.ParseFixed(text)
		_, places, _ := strings.Cut(text, ".")
		fits := !m.Converted
		switch connectors.ColumnClass(m.Class) {
		case connectors.ColumnText:
			fits = true
		case connectors.ColumnFraction:
			fits = isNumber || !m.Converted
		case connectors.ColumnInteger:
			fits = isNumber && strings.Trim(places, "0") == ""
		default:
		}
		if !fits && !v.IsNull() {
			return false
		}
	}
	return true
}

// HoldShareForMigration holds a new local row that a migration keeps from being shared, and reports whether it did.
func HoldShareForMigration(p *FieldPlanner) bool {
	if len(p.State.GetSchema().GetMigrations()) == 0 {
		return false
	}
	return holdRowForMigration(p.Planner, p.LocalHold(p.LocalID(), "", ""), func(f crdt.Field) (crdt.OpID, bool) {
		observed, _ := p.Observed(f)
		return crdt.OpID{}, !isEmpty(observed) && p.Sys.Binding.Sends(f)
	})
}

// HoldCreateForMigration holds a shared record that a migration keeps from being created, and reports whether it did.
func HoldCreateForMigration(p *Planner, life crdt.OpID) bool {
	return holdRowForMigration(p, model.Hold{Record: p.ID, Version: life}, func(f crdt.Field) (crdt.OpID, bool) {
		if model.IsCounter(p.Pact, f) {
			sum, _ := SumCounter(p.Registers(p.KeyOf(p.ID, "")).Counter(p.Keys(), p.Pact, f)) // the create reports a problem
			return sum.Newest.Op.ID(), !sum.Newest.IsZero()
		}
		r := p.Desired(p.KeyOf(p.ID, f))
		v, _ := p.Readable(&r)
		return r.Op.ID(), !v.IsNull() && p.Sys.Binding.Receives(f)
	})
}

// HoldDeleteForMigration holds the deletion of a linked row in only one database during a migration of rows, and reports whether
// it did. p.Rec says whether the row was deleted here.
func HoldDeleteForMigration(p *Planner) bool {
	if len(p.State.GetSchema().GetMigrations()) == 0 {
		return false
	}
	life := p.Life(p.ID)
	_, braked := strings.CutPrefix(p.HoldCode(p.ID), model.BrakePrefix)
	if braked || life.IsZero() || p.Rec.Deleted == IsDeleted(&life) || p.Shadow.State().IsDetached() {
		p.CloseHoldWithCode(p.ID, model.MigrationCodes()...)
		return false
	}
	return holdRowForMigration(p, model.Hold{Record: p.ID, Key: p.Shadow.Key, Outgoing: p.Rec.Deleted, Version: life.Op.ID()}, nil)
}

// holdRowForMigration opens h, the hold of a whole row, if a migration keeps the row's insert or delete from syncing. Otherwise it
// closes that hold. valueOf returns the version of a field, and whether the change carries a value of it. It is nil for a delete.
func holdRowForMigration(p *Planner, h model.Hold, valueOf func(crdt.Field) (version crdt.OpID, isSet bool)) (held bool) {
	schema := p.State.GetSchema()
	if len(schema.GetMigrations()) == 0 {
		return false
	}
	given := h
	old, _ := p.Hold(h.Record, "")
	answer := p.Record(h.Record).Holds.Approval("")
	d, action := Migrated{WholeRow: true, Local: h.Outgoing, Received: !h.Outgoing}, MigratedUnaffected
	for _, m := range schema.Migrations {
		next, concerned := given, m.Field == ""
		if !concerned && valueOf != nil && slices.Contains(p.Sys.Binding.Fields(), crdt.Field(m.Field)) {
			next.Subject = crdt.Field(m.Field)
			next.Version, concerned = valueOf(next.Subject)
		}
		// An answer stays valid, because the create may have to be repeated.
		isAnswered := slices.Contains(model.MigrationCodes(), answer.Code) && answer.Version == next.Version
		if !concerned || isAnswered {
			continue
		}
		// A question ends with the version that it was about.
		isSame, a := old.Subject == next.Subject && old.Version == next.Version, decideIn(m, d, &old)
		if isSame && (a == MigratedUnaffected || old.Code == model.CodeMigrationDiffers) {
			a = decideLeftover(&old)
		}
		if migrationMessages[a] != "" && (action == MigratedUnaffected || action == MigratedCheck) {
			action, h = a, next
		}
	}
	if action == MigratedUnaffected {
		p.CloseHoldWithCode(h.Record, model.MigrationCodes()...)
		return false
	}
	h.Code, h.Message, h.Quiet = string(action), migrationMessages[action], action == MigratedCheck
	p.OpenHold(h)
	return true
}

// CloseMigrationHolds closes the holds that migrations have opened for a row that no longer exists.
func CloseMigrationHolds(p *Planner, id crdt.RecordID) {
	for _, h := range p.Record(id).Holds.Open {
		if h.IsOfMigration() {
			p.CloseHold(id, h.Field)
		}
	}
}

// AwaitColumns puts off a row that was read with other columns than the agent knows, and reports whether it did. The agent learns
// of the new columns within a few seconds, and must not take the values that a migration has rewritten for edits until then.
func AwaitColumns(p *Planner) bool {
	if p.Rec.Columns == nil || p.DryRun || p.Rec.Columns.Digest == p.State.GetSchema().GetDigest() {
		return false
	}
	p.WaitBriefly("the table's columns have changed")
	return true
}

// isRefilled reports whether f has a new column in place of its old column, and a migration has given the row a value in it.
func isRefilled(p *FieldPlanner, f crdt.Field) bool {
	field, known := p.Pact.Field(f)
	observed, complete := p.Observed(f)
	if !known || !complete || model.ActiveMigration(p.State.GetSchema(), f) == nil {
		return false
	}
	val, problem := p.Sys.Binding.Get(f, observed)
	return problem != nil || !isDefault(field, val)
}
