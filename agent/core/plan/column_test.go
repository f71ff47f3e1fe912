package plan

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

func TestIsDefault(t *testing.T) {
	price, _ := value.ParseDecimal("1.5")
	for _, c := range []struct {
		kind   pact.FieldType
		column *pact.Column
		v      value.Value
		want   bool
	}{
		{pact.TypeNumber, nil, value.Null(), true},
		{pact.TypeNumber, nil, value.Int(0), false},
		{pact.TypeNumber, &pact.Column{}, value.Int(0), false},
		{pact.TypeNumber, &pact.Column{NotNull: true}, value.Int(0), true},
		{pact.TypeNumber, &pact.Column{NotNull: true, Default: new("10")}, value.Int(0), false},
		{pact.TypeNumber, &pact.Column{Default: new("10")}, value.Int(1), false},
		{pact.TypeDecimal, &pact.Column{Default: new("1.50")}, price, true},
		{pact.TypeBool, &pact.Column{Default: new("1")}, value.Bool(true), true},
		{pact.TypeBool, &pact.Column{Default: new("true")}, value.Bool(false), false},
		{pact.TypeText, &pact.Column{NotNull: true}, value.Text(""), true},
		{pact.TypeText, &pact.Column{NotNull: true}, value.Text("0"), false},
		{pact.TypeText, &pact.Column{Default: new("1.0")}, value.Text("1"), false},
		{pact.TypeDateTime, &pact.Column{Default: new("1970-01-01 00:00:00")}, value.Time(time.Unix(0, 0)), true},
		{pact.TypeTextList, &pact.Column{Default: new("{}")}, value.List(), true},
		{pact.TypeJSON, &pact.Column{Default: new("{}")}, value.List(value.Int(1)), false},
	} {
		if got := isDefault(&pact.Field{Type: c.kind, Column: c.column}, c.v); got != c.want {
			t.Errorf("%s %v in column %+v: got %t", c.kind, c.v, c.column, got)
		}
	}
}
