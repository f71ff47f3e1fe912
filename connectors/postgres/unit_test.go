package postgres

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/netguard"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

func decimal(text string) value.Value {
	v, _ := value.ParseDecimal(text)
	return v
}

func TestCodec(t *testing.T) {
	noon := time.Date(2026, 3, 1, 12, 0, 0, 123e6, time.UTC)
	for _, c := range []struct {
		codec   sqlkit.Codec
		text    string
		want    value.Value
		encoded string // if it differs from text
	}{
		{sqlkit.Int, "-7", value.Int(-7), ""},
		{sqlkit.Bool, "t", value.Bool(true), "true"},
		{sqlkit.Text, "", value.Text(""), ""},
		{sqlkit.Padded, "a  ", value.Text("a"), "a"},
		{sqlkit.Decimal, "12.5", decimal("12.5"), ""},
		{sqlkit.Decimal, "12.50", literal.New(literal.Number, "12.50"), ""},
		{moneyCodec{sqlkit.Decimal}, "-$1,234.56", decimal("-1234.56"), "-1234.56"},
		{sqlkit.Date, "2026-03-01", value.Date(noon), ""},
		{sqlkit.Date, "0044-03-15 BC", literal.New(literal.Date, "0044-03-15 BC"), ""},
		{sqlkit.TimestampTZ, "2026-03-01 12:00:00.123+00", value.Time(noon), ""},
		{sqlkit.TimestampTZ, "2026-03-01 12:00:00.123456+00", literal.New(literal.Instant, "2026-03-01 12:00:00.123456+00"), ""},
		{sqlkit.Bytes, `\x00ff`, value.Bytes([]byte{0, 255}), ""},
		{sqlkit.JSON, `{"a": [1.0, 2.5]}`, literal.New(literal.JSON, `{"a": [1.0, 2.5]}`), ""},
		{arrayCodec{sqlkit.Int}, "[0:1]={1,NULL}", value.List(value.Int(1), value.Null(), literal.New(literal.Bounds, "[0:1]")), `[0:1]={"1",NULL}`},
		{arrayCodec{sqlkit.Text}, `{{"a\"}"},{""}}`, value.List(value.List(value.Text(`a"}`)), value.List(value.Text(""))), ""},
		{arrayCodec{sqlkit.Text}, "{}", value.List(), ""},
	} {
		if got := c.codec.Decode([]byte(c.text)); !got.Equal(c.want) {
			t.Errorf("decode(%s) = %s, want %s", c.text, got, c.want)
		}
		if c.encoded == "" {
			c.encoded = c.text
		}
		if got, err := c.codec.Encode(c.want); err != nil || string(got) != c.encoded {
			t.Errorf("encode(%s) = %s, %v; want %s", c.want, got, err, c.encoded)
		}
	}
}

func TestCodecRejectsInvalidInput(t *testing.T) {
	for _, text := range []string{"1e999999999", strings.Repeat("[", 40) + strings.Repeat("]", 40), `{"a": 1e100}`} {
		if v := literal.Plain(sqlkit.JSON.Decode([]byte(text))); literal.KindOf(v) != literal.JSON {
			t.Errorf("decode(%s) = %s", text, v)
		}
	}
	for _, text := range []string{"", "{", `{"a`, `{"a\`, "{,}", "{a}b"} {
		if v := (arrayCodec{sqlkit.Text}).Decode([]byte(text)); literal.KindOf(v) != literal.Text {
			t.Errorf("decode(%s) = %s", text, v)
		}
	}
	if _, err := sqlkit.Text.Encode(value.List()); err == nil {
		t.Error("a text column accepted a list")
	}
}

func testEnv() connectors.Env {
	return connectors.Env{Name: "db", URL: "postgres://169.254.169.254/shop", Auth: connectors.Auth{Method: connectors.AuthBasic, Username: "entente"}}
}

func testObject(t *testing.T, env connectors.Env, scope Scope) (connectors.Object, error) {
	c, err := Spec().Open(env)
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { _ = c.Close() })
	return c.Object(connectors.ObjectConfig{Name: "Items", Scope: scope})
}

func TestBadSettings(t *testing.T) {
	for _, c := range []struct {
		field, url string
		options    Options
		scope      Scope
	}{
		{field: "url", url: "https://db/shop"},
		{field: "url", url: "postgres://db"},
		{field: "url", url: "postgres://me:SECRET@db/shop"},
		{field: "url", url: "postgres://db/shop?password=SECRET"},
		{field: "url", url: "postgres://db/shop?sslmode=prefer"},
		{field: "url", url: "postgres://db:99999/shop"},
		{field: "options.mode", options: Options{Mode: "trigger"}},
		{field: "options.max_connections", options: Options{MaxConnections: 1}},
		{field: "scope.table"},
		{field: "scope.key", scope: Scope{Table: "t", Key: []string{"a", "a"}}},
		{field: "options.slot", options: Options{Slot: "x'; --"}},
	} {
		env := testEnv()
		if env.Options = c.options; c.url != "" {
			env.URL = c.url
		}
		_, err := testObject(t, env, c.scope)
		if e, ok := errors.AsType[*connectors.Error](err); !ok || e.Field != c.field || strings.Contains(e.Error(), "SECRET") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestDefaultSlot(t *testing.T) {
	long := uniqueName(strings.Repeat("Ü-", 50), "shop")
	if !validSlot.MatchString(long) || uniqueName("db", "a") == uniqueName("db", "b") {
		t.Errorf("slot %q is invalid, or two databases share a slot", long)
	}
}

func TestSlotWaitsForATableOnlySoLong(t *testing.T) {
	reminded, start := 0, time.Unix(0, 0)
	claims := map[string]*claim{"busy": {from: 90}, "slow": {from: 50}, "failing": {from: 10, remind: func() { reminded++ }}}
	for _, c := range []struct {
		after     time.Duration
		want      pglogrepl.LSN
		reminders int
	}{{0, 10, 0}, {remindAfter, 10, 1}, {slotPatience - time.Second, 10, 1}, {slotPatience, 50, 1}} {
		claims["slow"] = &claim{from: 50}
		if got := earliestClaim(claims, 90, start.Add(c.after)); got != c.want || reminded != c.reminders {
			t.Errorf("after %v: position %d and %d reminders, want %d and %d", c.after, got, reminded, c.want, c.reminders)
		}
	}
}

func TestBlockedAddressAndDamagedCursor(t *testing.T) {
	for _, mode := range []string{ModeLogical, ModePoll} {
		env := testEnv()
		env.Options = Options{Mode: mode}
		o, err := testObject(t, env, Scope{Table: "items"})
		if err != nil {
			t.Fatal(err)
		}
		if err := o.(connectors.Checker).Check(t.Context()); !errors.Is(err, netguard.ErrBlocked) {
			t.Errorf("%s: a metadata address was not blocked: %v", mode, err)
		}
		_, err = o.(connectors.Source).Changes(t.Context(), connectors.Query{Cursor: []byte("\x01{")})
		if connectors.ClassOf(err) != connectors.ClassCursorExpired {
			t.Errorf("%s: damaged cursor: %v", mode, err)
		}
	}
}

func TestClassifyHidesValues(t *testing.T) {
	for code, want := range map[string]connectors.Class{
		"23505": connectors.ClassInvalid, "22012": connectors.ClassInvalid, "P0001": connectors.ClassInvalid,
		"28P01": connectors.ClassUnauthenticated, "42501": connectors.ClassDenied, "57P01": connectors.ClassUnavailable,
	} {
		pg := &pgconn.PgError{Code: code, Detail: "SECRET", Where: "SECRET"}
		if want == connectors.ClassInvalid {
			pg.Message = "SECRET"
		}
		if e := classify(pg); e.Class != want || e.Err != nil || strings.Contains(e.Error(), "SECRET") {
			t.Errorf("%s: %v", code, e)
		}
	}
}

func TestDecoderRejectsTruncatedMessages(t *testing.T) {
	for _, data := range []string{"", "B", "I\x00\x00\x00\x01N\x00\x05t", "I\x00\x00\x00\x01N\x00\x01t\x00\x00\x00\x02a"} {
		if _, err := (&decoder{}).decode([]byte(data)); connectors.ClassOf(err) != connectors.ClassMalformed {
			t.Errorf("%q: %v", data, err)
		}
	}
}

// A keepalive must not move the cursor past the rest of a transaction.
func TestKeepaliveInsideATransaction(t *testing.T) {
	d := &decoder{begin: &pglogrepl.BeginMessage{}, position: position{LSN: 10, N: 2}}
	if d.advance(20); d.position != (position{LSN: 10, N: 2}) {
		t.Errorf("position %v", d.position)
	}
}

// Two transactions that change different child rows of a record do not wait for each other. If the record's time went
// back, the agent would take the edit for a restore.
func TestCommitTimesFollowTheLog(t *testing.T) {
	d, start := &decoder{}, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct{ committed, want time.Duration }{
		{0, 0},
		{-2 * time.Millisecond, 0},
		{time.Second, time.Second},
		{-time.Hour, -time.Hour}, // the clock was corrected
	} {
		d.begin = &pglogrepl.BeginMessage{CommitTime: start.Add(c.committed)}
		d.add(0, 2, change{})
		if got := d.changes[len(d.changes)-1].At.Sub(start); got != c.want {
			t.Errorf("a commit at %v has the time %v, want %v", c.committed, got, c.want)
		}
	}
}
