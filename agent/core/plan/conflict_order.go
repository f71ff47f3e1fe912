package plan

import (
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// This file has the two exceptions to the policy "newest", under which the hub's stamps decide a conflict. If the stamps cannot
// show which edit is newer, the conflict asks, as under the policy "ask". And in a column of change times, the later value wins
// without a conflict. Neither needs a [DefendedEdit], which would cost every edit a row in the store.

// isOrderUnknown reports whether the op winner may have been made before an edit with the stamp lost, although its own stamp is
// greater. A stamp is the latest time at which its edit may have been made, so only the winner's evidence matters.
func isOrderUnknown(winner *crdt.Op, lost crdt.Stamp) bool {
	switch e := winner.Evidence; {
	case e.Class != crdt.EvidencePoll:
		return false
	case e.UncertaintyMillis == 0:
		// Nothing bounds the time. Without a base the op is a record's first value, for which System.OnInitialSync decides.
		return winner.Base != crdt.Base{}
	default:
		return e.UncertaintyMillis == math.MaxUint32 || winner.Stamp.Millis()-int64(e.UncertaintyMillis) <= lost.Millis()
	}
}

// showsOwnEdit reports whether the system has the value of op because a user has entered it there, and would get another value
// written over it.
func showsOwnEdit(p *FieldPlanner, f crdt.Field, op crdt.OpID) bool {
	sh := p.Shadow.Field(f)
	return sh.Version.ID == op && sh.WroteMillis == 0 && p.IsOwnAuthor(op.Author) && p.Sys.Binding.Receives(f)
}

// askIfUnordered holds a field whose local edit has lost to cur, unless cur is certainly newer.
func askIfUnordered(p *FieldPlanner, c *Conflict, cur *Register) {
	f := c.Loser.Key.Field
	if showsOwnEdit(p, f, c.Loser.ID()) && isOrderUnknown(&cur.Op, c.Loser.Stamp) {
		holdConflict(p, c, model.CodeConflictAsk, "another side edited the field too, and it is unknown which edit is newer; restore the local edit or skip it")
	} else if h, _ := fieldHold(p, f); h.Code == model.CodeConflictAsk && h.Version == c.Loser.ID() {
		closeFieldHold(p, f) // the other side has edited the field again since
	}
}

// awaitedForOrder returns the op for which a write of the version r must wait, because the feed may still show that r and the
// local edit are a conflict that asks. It returns nil if there is no such op. Both ops are this agent's if it has both systems.
func awaitedForOrder(p *FieldPlanner, f crdt.Field, r *Register) *outbox.Entry {
	local := p.Shadow.Field(f).Version
	if r.Op.Base.Pred == local.ID || !isOrderUnknown(&r.Op, local.Stamp) || !showsOwnEdit(p, f, local.ID) {
		return nil
	}
	for _, op := range []crdt.OpID{local.ID, r.Op.ID()} {
		if e := pendingEntry(p, op); e != nil && (!e.Acked || e.Offset > p.Feed.Offset) {
			return e
		}
	}
	return nil
}

// hasLostVersion reports whether the shadow's version of f has lost a conflict that is still open.
func hasLostVersion(p *FieldPlanner, f crdt.Field) bool {
	return slices.ContainsFunc(p.Lost, func(c Conflict) bool { return c.Loser.ID() == p.Shadow.Field(f).Version.ID })
}

// keepLaterChangeTime closes a conflict in a column of change times, such as updated_at, in favor of the later value. It reports
// false for any other conflict.
func keepLaterChangeTime(p *FieldPlanner, field *pact.Field, c *Conflict, cur *Register) bool {
	mine, isTime := changeTimeOf(c.Value)
	theirs, isOtherTime := changeTimeOf(cur.Value)
	if !isTime || !isOtherTime {
		return false
	}
	// A column with any name holds change times if it is never empty, and both sides have set it to the time of their edits.
	isAlwaysSet := field.Column != nil && (field.Column.NotNull || field.Column.Generate == "now")
	setToNow := isAlwaysSet && mine.Sub(c.Loser.Stamp.Time()).Abs() < maxChangeTimeLag && theirs.Sub(cur.Op.Stamp.Time()).Abs() < maxChangeTimeLag
	switch {
	case !setToNow && !isDeclaredChangeTime(field):
		return false
	case mine.After(theirs):
		emitPreferred(p, c, c.Value, cur.Origin)
	default:
		restateWinner(p, c, &DefendedEdit{})
	}
	return true
}

// maxChangeTimeLag is how much a row's change time may differ from the time of its commit.
const maxChangeTimeLag = time.Minute

// changeTimeOf returns the time in a column of change times. SQLite and files also have it as a text, or in Unix time. The unit of
// a number does not matter for the comparison of two values.
func changeTimeOf(v value.Value) (t time.Time, ok bool) {
	const year2001 = 1_000_000_000 // a smaller number counts something
	if t, _, ok = literal.TimeOf(v); ok {
		return t, true
	}
	if v.Kind() == value.KindInt {
		return time.Unix(0, v.AsInt()), v.AsInt() >= year2001
	}
	text, _ := literal.Format(v)
	if t, _, ok = literal.ParseTime(text); ok {
		return t, true
	}
	t, err := time.Parse(time.DateOnly, text)
	return t, err == nil
}

var (
	wordStart = regexp.MustCompile(`([a-z0-9])([A-Z])|[ -]`)
	// changeTimeName matches the names that frameworks give to such a column, as in updated_at, last_update and write_date.
	changeTimeName = regexp.MustCompile(`^(` +
		`(.*_)?(last_?)?(updated|modified|changed|edited|touched|modification|modstamp)|` +
		`(.*_)?last_?(update|change|edit|mod|modify|write)|` +
		`((date|time|sys|row)_)?(update|upd|modify|mod|write)|mtime` +
		`)(_?(at|on|date|time|stamp|ts|dt|utc|gmt))*$`)
)

// isDeclaredChangeTime reports whether the definition or the name of a field says that it has the time of its record's last change.
func isDeclaredChangeTime(field *pact.Field) bool {
	name := string(field.Name)
	if c := field.Column; c != nil {
		if c.Generate == "now_on_update" || c.Generate == "now_on_write" {
			return true
		}
		name = c.Name
	}
	return changeTimeName.MatchString(strings.ToLower(wordStart.ReplaceAllString(name, "${1}_$2")))
}
