package mapping

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file converts the values of exact fields. An exact field carries the values of an SQL column without normalizing them: an
// empty text is not null, for example. A value that the pact's type cannot hold, such as the date "infinity", travels as a
// literal (see package literal). exactRule.decode is the way to the pact, and exactRule.put the way back.
//
// Between two columns of the same type, values pass unchanged. Between columns of different types, values are converted so that
// each value has the same form at all sites. Keys depend on that. A system that is not a database gets the plain value, or the
// value's text if the local field is a text.

// isExact reports whether the rule maps an exact field directly. Tables and expressions see plain values.
func isExact(r *Rule) bool {
	return r.Field.Exact && r.Table == nil && r.Read == nil && r.Write == nil && len(r.Locals) == 1
}

// WritesExactly reports whether a database must refuse a value of the rule that it would have to round or cut. The rule's local
// fields then belong in connectors.Selection.Exact.
func WritesExactly(r *Rule) bool {
	return isExact(r) || r.Scale > 0 || slices.ContainsFunc(r.Parts, isExact)
}

// column returns the rule's SQL column, or nil.
func (r exactRule) column() *connectors.Column {
	if r.account == nil {
		return nil
	}
	return r.account.Column
}

// defaultsNull reports whether a create must write null, because the column would otherwise get its default.
func (r exactRule) defaultsNull() bool {
	c := r.column()
	return c != nil && c.HasDefault && !c.NotNull && !r.account.ReadOnly
}

// exactRule converts the values of a rule for which isExact is true.
type exactRule struct{ *Rule }

// isLocalText reports whether the local field stores every value as a text.
func (r exactRule) isLocalText() bool {
	return r.localKind == connectors.FieldText || r.localKind == connectors.FieldEnum
}

// decode converts a local value to the pact's value. It is Rule.Decode for an exact field.
func (r exactRule) decode(v value.Value) (value.Value, *model.Problem) {
	if v.Kind() == value.KindLarge {
		return v, nil
	}
	t, isColumn := r.Field.Type, r.column() != nil
	if !isColumn && Canonical(v).IsNull() {
		// A system that is not a database cannot tell an empty text from null, and a required field cannot be null.
		if t == pact.TypeText && r.Field.Required && !r.isKey {
			return value.Text(""), nil
		}
		return value.Null(), nil
	}
	needsParsing := t != pact.TypeText && (r.isLocalText() || !isColumn && t != pact.TypeJSON)
	if v.Kind() == value.KindText && needsParsing {
		var ok bool
		if v, ok = parseExact(t, v.AsText()); !ok {
			return value.Null(), &model.Problem{Code: CodeType, Message: fmt.Sprintf("the text is not a valid %s", t)}
		}
	}
	v = r.sharedForm(v)
	if isColumn || literal.Contains(v) {
		return v, nil
	}
	if _, p := Coerce(t, v); p != nil && (t != pact.TypeNumber || v.Kind() != value.KindDecimal) {
		return value.Null(), p
	}
	return v, nil
}

// specialDate matches the start of the dates and times that only a database can read.
var specialDate = regexp.MustCompile(`^(-?infinity$|\d{4,}-\d\d-\d\d)`)

// parseExact reverses literal.Format for a value of type t. It returns false if text is not a valid value of that type.
func parseExact(t pact.FieldType, text string) (value.Value, bool) {
	switch t {
	case pact.TypeNumber, pact.TypeDecimal:
		return literal.ParseNumber(text)
	case pact.TypeBool:
		if b, err := strconv.ParseBool(text); err == nil {
			return value.Bool(b), true
		}
		return literal.ParseNumber(text)
	case pact.TypeDate, pact.TypeDateTime:
		at, wall, ok := literal.ParseTime(text)
		if !ok {
			return literal.New(literal.Date, text), specialDate.MatchString(text)
		}
		if wall {
			return literal.WallTime(at, time.UTC), true
		}
		return literal.Time(at), true
	default:
		if b, ok := literal.ParseBytes(text); ok {
			return b, true
		}
		if json.Valid([]byte(text)) {
			return literal.New(literal.JSON, text), true
		}
		return value.Text(text), t == pact.TypeJSON
	}
}

// sharedForm converts a local value to the type of the pact's field, as far as that loses nothing. For example, the number 1
// becomes true in a boolean field.
func (r exactRule) sharedForm(v value.Value) value.Value {
	switch r.Field.Type {
	case pact.TypeText:
		return r.sharedText(v)
	case pact.TypeNumber:
		if n, ok := asInt(literal.Plain(asNumber(v))); ok {
			return n
		}
	case pact.TypeDecimal:
		if n := asNumber(v); n.Kind() == value.KindInt {
			v, _ = value.ParseDecimal(n.String())
		}
	case pact.TypeBool:
		if n, ok := asInt(v); ok && (n.AsInt() == 0 || n.AsInt() == 1) {
			return value.Bool(n.AsInt() == 1)
		} else if ok {
			return literal.New(literal.Bool, n.String())
		}
	case pact.TypeDate:
		return r.sharedDate(v)
	case pact.TypeDateTime:
		return r.sharedTime(v)
	case pact.TypeTextList:
		if list := literal.Plain(v); literal.KindOf(v) == literal.JSON && list.Kind() == value.KindList {
			return list
		}
	}
	return v
}

// sharedText is sharedForm for a text field. A MySQL SET becomes its elements joined by commas.
func (r exactRule) sharedText(v value.Value) value.Value {
	switch k := literal.KindOf(v); {
	case v.Kind() == value.KindList && r.localKind == connectors.FieldSet:
		return value.Text(strings.Join(Texts(v), ","))
	case v.Kind() == value.KindBytes && r.localKind == connectors.FieldBytes && utf8.Valid(v.AsBytes()):
		return value.Text(string(v.AsBytes()))
	case v.Kind() == value.KindText, v.Kind() == value.KindBytes, k == literal.Numeral:
		return v
	}
	if text, ok := literal.Format(v); ok && utf8.ValidString(text) {
		return value.Text(text)
	}
	return v
}

// sharedDate is sharedForm for a date field. It returns the date of a time. If an SQL column has a time other than midnight, the
// time is kept whole, because the column's type may have been widened from date to datetime.
func (r exactRule) sharedDate(v value.Value) value.Value {
	t, wall, ok := literal.TimeOf(v)
	if !wall && ok {
		t = t.In(r.Zone)
	}
	if !ok || r.column() != nil && !isMidnight(t) {
		return v
	}
	return value.Date(t)
}

func isMidnight(t time.Time) bool {
	hour, minute, second := t.Clock()
	return hour+minute+second+t.Nanosecond() == 0
}

// sharedTime is sharedForm for a datetime field. If the pact's field names a zone, the result is the time that a clock shows in
// that zone, without an offset. Otherwise the result is a point in time.
func (r exactRule) sharedTime(v value.Value) value.Value {
	if v.Kind() == value.KindDate {
		v = literal.WallTime(v.AsTime(), time.UTC)
	}
	switch t, _, ok := literal.TimeOf(v); {
	case !ok:
		return v
	case r.WallZone == nil:
		return literal.Time(t)
	case literal.KindOf(v) == literal.Wall, r.column() != nil && r.column().Verbatim:
		// The value's own offset differs between sites, so it is replaced by UTC.
		return literal.InZone(v, time.UTC)
	default:
		return literal.WallTime(t.In(r.WallZone), time.UTC)
	}
}

// asNumber returns a boolean as the integer that a database stores, and other values unchanged.
func asNumber(v value.Value) value.Value {
	if k, text := literal.Split(v); k == literal.Bool {
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return value.Int(n)
		}
	}
	switch {
	case v.Kind() != value.KindBool:
		return v
	case v.AsBool():
		return value.Int(1)
	}
	return value.Int(0)
}

// put returns the write for the pact's value v. It is Rule.Put for an exact field.
func (r exactRule) put(v value.Value, local map[string]value.Value) (model.Tuple, *model.Problem) {
	if err := r.Checker.Check(v); err != nil {
		return nil, invalidValue(err)
	}
	out, p := r.encode(v)
	if p != nil {
		return nil, p
	}
	name := r.Locals[0]
	createOmitsNull := local == nil && out.IsNull() && !r.defaultsNull()
	if createOmitsNull || r.holds(local, v, out) {
		return model.Tuple{}, nil
	}
	return model.Tuple{{Name: name, Value: out}}, nil
}

// holds reports whether the local field needs no write. That is so if it already has the pact's value v, or has out, which is
// the nearest value to v that the system can store.
func (r exactRule) holds(local map[string]value.Value, v, out value.Value) bool {
	stored, ok := local[r.Locals[0]]
	if !ok {
		return false
	}
	_, stored = r.forValue(stored)
	current, p := r.decode(stored)
	nearest, _ := r.decode(out)
	return p == nil && (current.Abbreviated().Equal(v.Abbreviated()) || current.Equal(nearest))
}

// encode returns the local form of v. It does not check whether v fits an SQL column. The database decides that, because a
// column may be altered at any time.
func (r exactRule) encode(v value.Value) (value.Value, *model.Problem) {
	// A large value is only a placeholder. PutWhole converts its content later.
	if v.Kind() == value.KindLarge {
		return v, nil
	}
	if r.WallZone != nil {
		v = literal.InZone(v, r.WallZone)
	}
	c := r.column()
	if v.IsNull() {
		if c != nil && c.NotNull {
			return v, &model.Problem{
				Code: CodeInvalid, Message: fmt.Sprintf("received NULL, but column %s is NOT NULL", r.Locals[0]),
				Suggestion: "allow NULL in the column, or give the field a value on the side that sent it",
			}
		}
		return v, nil
	}
	v = r.localText(v)
	if c != nil {
		return r.storedForm(v, c), nil
	}
	if v.Kind() != value.KindText || v.AsText() == "" {
		var p *model.Problem
		if v, p = r.plainForm(v); p != nil {
			return v, p
		}
	}
	if f := r.account; f != nil && !(limit{characters: f.MaxLength, bytes: f.MaxBytes, utf16: f.Syntax.UTF16}).allows(v.AsText()) {
		return v, &model.Problem{
			Code: CodeInvalid, Message: fmt.Sprintf("the received text is too long for %s, and an exact value is never shortened", f.Name),
			Suggestion: "make the field longer, or shorten the text on the side that sent it",
		}
	}
	return v, nil
}

// localText converts v if either the pact's field or the local field is a text, but not both. For example, a number becomes its
// digits for a text column, and a text becomes bytes for a binary column.
func (r exactRule) localText(v value.Value) value.Value {
	isText := r.Field.Type == pact.TypeText
	switch {
	case !isText && r.isLocalText():
		if text, ok := literal.Format(v); ok && utf8.ValidString(text) {
			return value.Text(text)
		}
	case !isText || v.Kind() != value.KindText:
	case r.localKind == connectors.FieldSet: // the text of a SET in MySQL
		elements := strings.FieldsFunc(v.AsText(), func(c rune) bool { return c == ',' })
		return value.List(lists.Map(elements, value.Text)...)
	case r.localKind == connectors.FieldBytes:
		return value.Bytes([]byte(v.AsText()))
	case r.localKind == connectors.FieldJSON && r.column() != nil:
		return literal.New(literal.JSON, v.AsText())
	}
	return v
}

// storedForm returns v as the column c will return it, if it fits.
func (r exactRule) storedForm(v value.Value, c *connectors.Column) value.Value {
	t, wall, isTime := literal.TimeOf(v)
	switch {
	case r.localKind == connectors.FieldNumber && c.DropsZeros:
		return literal.DropZeros(asNumber(v))
	case r.localKind == connectors.FieldNumber:
		return asNumber(v)
	case isTime && r.localKind == connectors.FieldDate && isMidnight(t):
		return value.Date(t)
	case !isTime || r.localKind != connectors.FieldTime:
		return v
	case c.Verbatim && r.WallZone != nil && v.Kind() != value.KindTime:
		return literal.InZone(v, c.Zone)
	case c.Zone == nil:
		return literal.Time(t)
	case wall:
		return literal.WallTime(t, c.Zone)
	}
	return literal.WallTime(t.In(c.Zone), c.Zone)
}

// plainForm returns v for a system that is not a database.
func (r exactRule) plainForm(v value.Value) (value.Value, *model.Problem) {
	if r.Field.Type == pact.TypeNumber && v.Kind() == value.KindDecimal { // an unsigned integer
		return v, nil
	}
	v, p := Coerce(r.Field.Type, v)
	if r.localKind == connectors.FieldSet && p == nil {
		return connectors.SetOf(Texts(v)), nil
	}
	return r.localForm(v), p
}
