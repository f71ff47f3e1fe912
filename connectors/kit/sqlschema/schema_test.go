package sqlschema_test

import (
	"testing"

	"github.com/entente-sync/entente/connectors/kit/sqlschema"
)

func TestSetDefault(t *testing.T) {
	for expression, want := range map[string]string{
		"NULL::character varying": "", "4.99": "=4.99", "'-1'::integer": "=-1", "(0)::numeric": "=0", "TRUE": "=true", "b'1'": "=1", "''::text": "=",
		`'it''s::x'::public."My Type"`: "=it's::x", "'{}'::character varying(5)[]": "={}", "ARRAY[]::text[]": "={}",
		"nextval('a.b_seq'::regclass)": "sequence", "now()": "now", "current_timestamp(6)": "now", "(datetime('now'))": "now", "CURRENT_DATE": "today",
		"public.uuid_generate_v4()": "uuid", "('a'::text || 'b'::text)": "other", "(now() + '1 day'::interval)": "other", "(1) + (2)": "other",
	} {
		var c sqlschema.Column
		c.SetDefault(expression)
		got := c.Generate
		if c.Default != nil {
			got += "=" + *c.Default
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", expression, got, want)
		}
	}
}
