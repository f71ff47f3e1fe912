package mapping

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// This file converts plain values, for rules that have neither a table nor an expression. It also defines when two local values
// count as equal.

// Canonical returns the form in which values are compared. An SQL literal becomes its plain value, an empty text becomes null,
// and lines end with LF. Canonical is idempotent. The values of exact fields, which copy SQL columns unchanged, are not compared
// in this form.
func Canonical(v value.Value) value.Value {
	if v = literal.Plain(v); v.Kind() != value.KindText {
		return v
	}
	text := v.AsText()
	if text == "" {
		return value.Null()
	}
	if strings.Contains(text, "\r") {
		text = strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
		return value.Text(text)
	}
	return v
}

// Coerce converts a local value to type t. It returns a problem if the conversion would lose information.
func Coerce(t pact.FieldType, v value.Value) (value.Value, *model.Problem) {
	v = Canonical(v)
	if v.IsNull() {
		return v, nil
	}
	if k := literal.KindOf(v); k != "" && t == pact.TypeMoney {
		return value.Null(), typeProblem(v, t)
	} else if k != "" {
		return value.Null(), &model.Problem{
			Code: CodeType, Message: fmt.Sprintf("cannot convert this SQL %s to %s without changing it", k, t),
			Suggestion: "change the value; between databases, have the sync's terms copy the field exactly",
		}
	}
	switch t {
	case pact.TypeJSON:
		return v, nil
	case pact.TypeTextSet, pact.TypeRefSet:
		if v.Kind() == value.KindList {
			return SetOf(Texts(v)), nil
		}
	case pact.TypeText, pact.TypeRichText, pact.TypeEnum, pact.TypeRef, pact.TypeConsent:
		if v.Kind() == value.KindText {
			return v, nil
		}
	case pact.TypeEmail:
		if v.Kind() == value.KindText {
			return Canonical(value.Text(strings.ToLower(strings.TrimSpace(v.AsText())))), nil
		}
	case pact.TypeMoney:
		if v.Kind() == value.KindMap {
			return coerceMoney(v)
		}
	case pact.TypeAddress:
		if v.Kind() == value.KindMap {
			return coerceAddress(v)
		}
	case pact.TypeTextList:
		if v.Kind() == value.KindList {
			return coerceTextList(v)
		}
	case pact.TypePerson:
		if v.Kind() == value.KindText {
			return ParsePerson(v.AsText())
		}
	case pact.TypeNumber, pact.TypeCounter:
		if n, ok := asInt(v); ok {
			return n, nil
		}
	case pact.TypeDecimal:
		if v.Kind() == value.KindInt {
			d, _ := value.ParseDecimal(v.String())
			return d, nil
		}
		if v.Kind() == value.KindDecimal {
			return v, nil
		}
	case pact.TypeBool:
		if v.Kind() == value.KindBool {
			return v, nil
		}
	case pact.TypeDate:
		if v.Kind() == value.KindDate {
			return v, nil
		}
		if day, err := time.Parse(time.DateOnly, v.AsText()); err == nil {
			return value.Date(day), nil
		}
	case pact.TypeDateTime:
		if v.Kind() == value.KindTime {
			return v, nil
		}
		if at, err := time.Parse(time.RFC3339, v.AsText()); err == nil {
			return value.Time(at), nil
		}
	}
	return value.Null(), typeProblem(v, t)
}

// decodeCounter converts a local number to the units of a counter. With two decimal places, 1.5 is 150 units.
func decodeCounter(r *Rule, v value.Value) (value.Value, *model.Problem) {
	v = Canonical(v)
	if r.Scale == 0 || v.Kind() != value.KindInt && v.Kind() != value.KindDecimal {
		return Coerce(pact.TypeCounter, v)
	}
	if units, ok := r.Scale.Units(v); ok {
		return value.Int(units), nil
	}
	message := fmt.Sprintf("the number is too large to add up; the limit is %s", r.Scale.Format(math.MaxInt64))
	if _, fraction, _ := strings.Cut(v.AsDecimal(), "."); len(fraction) > int(r.Scale) {
		message = fmt.Sprintf("the number has more than the %d decimal places that add up in this sync, and is never rounded", r.Scale)
	}
	return value.Null(), &model.Problem{Code: CodeInvalid, Message: message, Suggestion: "correct the number"}
}

func typeProblem(v value.Value, t pact.FieldType) *model.Problem {
	if t == pact.TypeMoney {
		return &model.Problem{Code: CodeType, Message: `an amount of money needs its currency, as in {"amount": "14.50", "currency": "USD"}`, Suggestion: "correct the value"}
	}
	return &model.Problem{Code: CodeType, Message: fmt.Sprintf("cannot convert %s to %s", v.Kind(), t)}
}

// invalidValue returns the problem for a value that the pact's field does not allow.
func invalidValue(err error) *model.Problem {
	return &model.Problem{Code: CodeInvalid, Message: err.Error()}
}

// ParsePerson normalizes an email address. It returns a problem if text is not an address.
func ParsePerson(text string) (value.Value, *model.Problem) {
	text = strings.ToLower(strings.TrimSpace(text))
	if at := strings.IndexByte(text, '@'); at < 1 || at == len(text)-1 {
		return value.Null(), &model.Problem{Code: CodeUnmapped, Message: "the person has no email address"}
	}
	return value.Text(text), nil
}

// asInt returns v as an integer, if it is an integer or a decimal without a fraction.
func asInt(v value.Value) (value.Value, bool) {
	if v.Kind() == value.KindInt {
		return v, true
	}
	if v.Kind() != value.KindDecimal {
		return value.Null(), false
	}
	n, err := strconv.ParseInt(v.AsDecimal(), 10, 64)
	return value.Int(n), err == nil
}

// SameLocal reports whether two local values have the same canonical form or are the same whole
// number.
func SameLocal(a, b value.Value) bool {
	a, b = Canonical(a), Canonical(b)
	if a.Equal(b) {
		return true
	}
	x, xOK := asInt(a)
	y, yOK := asInt(b)
	return xOK && yOK && x.Equal(y)
}

// zonelessTime is the time of day, in UTC, that stands for a date in a system whose zone is unknown. It is on the same day in the
// zones from -10:00 to +13:45. Unlike noon, it is midnight in no zone, so no date that a user picks can be mistaken for it.
const zonelessTime = 10*time.Hour + 10*time.Minute

// dateOf converts a local time to the pact's date. It returns other values unchanged.
//
// Without a zone, only two times of day name their date: midnight in UTC, which is how programs store a date, and zonelessTime,
// which localForm writes. Any other time is a problem, because a user in Berlin who picks March 2 stores March 1 at 23:00.
func (r *Rule) dateOf(v value.Value) (value.Value, *model.Problem) {
	t, isWall, isTime := literal.TimeOf(v)
	switch {
	case r.Field.Type != pact.TypeDate || !isTime:
		return v, nil
	case isWall && !r.ExplicitZone:
		return value.Date(t), nil
	case r.lacksZone && !slices.Contains([]time.Duration{0, zonelessTime}, t.Sub(t.Truncate(24*time.Hour))):
		return value.Null(), &model.Problem{
			Code: CodeTimeZone, Message: "the system stores this date as a time, and reports no time zone; enter your users' zone as time_zone in the field's rule",
		}
	}
	return value.Date(t.In(cmp.Or(r.systemZone, r.Zone))), nil
}

// localForm converts v to the type of the local field. A number becomes a text if it is an amount of money or a part of a
// structured value, and the local field holds a text. A date becomes noon of that day if the local field holds a time, because
// noon is on the same day for users in most other zones. Other values are returned unchanged.
func (r *Rule) localForm(v value.Value) value.Value {
	isNumber := v.Kind() == value.KindDecimal || v.Kind() == value.KindInt
	isPartOrAmount := r.IsPart || r.Currency != ""
	if isNumber && isPartOrAmount && r.localKind == connectors.FieldText {
		return value.Text(v.String())
	}
	if r.localKind != connectors.FieldTime || v.Kind() != value.KindDate {
		return v
	}
	year, month, day := v.AsTime().Date()
	if r.lacksZone {
		return value.Time(time.Date(year, month, day, 0, 0, 0, 0, time.UTC).Add(zonelessTime))
	}
	return value.Time(time.Date(year, month, day, 12, 0, 0, 0, cmp.Or(r.systemZone, r.Zone)))
}

// Labels formats values for a message, and truncates long ones.
func Labels(vs ...value.Value) string {
	const bytesMax = 80
	parts := make([]string, len(vs))
	for i, v := range vs {
		if parts[i] = v.String(); len(parts[i]) > bytesMax {
			parts[i] = strings.ToValidUTF8(parts[i][:bytesMax], "") + "..."
		}
	}
	return strings.Join(parts, ", ")
}

// LabelText returns v in the form in which a schema lists the options, or labels, of an enum.
func LabelText(v value.Value) string {
	if v = literal.Plain(v); v.Kind() == value.KindText {
		return v.AsText()
	}
	return v.String()
}

// StatusText returns v in the form in which a workflow names statuses.
func StatusText(v value.Value) string {
	if v.IsNull() {
		return ""
	}
	return LabelText(v)
}
