//go:build servers

package postgres_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

const zonedSchema = `CREATE TABLE items (id serial, at timestamptz DEFAULT '2026-01-01 00:00+00', name text, day timestamptz, span tstzrange,
		made timestamp DEFAULT now(), touched timestamp, exact timestamptz DEFAULT now(), PRIMARY KEY (id, at));
	CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$
		BEGIN NEW.touched = now(); NEW.exact = now(); RETURN CASE WHEN NEW.name <> 'skipped' THEN NEW END; END $$;
	CREATE TRIGGER touch BEFORE UPDATE ON items FOR EACH ROW EXECUTE FUNCTION touch()`

func TestDefaultsAndTriggersSeeTheZoneOfTheDatabase(t *testing.T) {
	const span = `["2026-03-01 00:00:00+00","2026-03-02 00:00:00+00")`
	day := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	for _, zone := range []string{"Asia/Kolkata", "America/St_Johns"} {
		t.Run(zone, func(t *testing.T) {
			onEachVersion(t, zonedSchema, func(f *fixture) {
				f.exec("ALTER ROLE $ROLE SET timezone = '" + zone + "'")
				f.scope.Filter = "day IS NULL OR day = '2026-03-01'"
				f.reopen()
				values := fields{"name": value.Text("a"), "day": value.Text("2026-03-01"), "span": value.Text(span)}
				check := func(r connectors.WriteResult, id int) connectors.Key {
					f.Helper()
					must(f.T, r.Err)
					key := connectors.JoinKey([]string{fmt.Sprint(id), "2026-01-01 00:00:00+00"})
					if got := r.Record.Fields; r.Key != key || got["span"].AsText() != span || !got["day"].Equal(value.Time(day)) {
						f.Errorf("the row %s has %v", r.Key, got)
					}
					return key
				}
				keys := []connectors.Key{check(f.write(f.create(values)), 1)}
				for i, r := range f.Write(f.Context(), []connectors.Write{f.create(values), f.create(values), f.create(values)}) {
					keys = append(keys, check(r, 2+i))
				}
				must(f.T, f.write(f.create(nil)).Err)
				f.want("SELECT count(*) FROM items WHERE made = exact AT TIME ZONE '"+zone+"'", "5")

				check(f.write(update(keys[0], values)), 1)
				results := f.Write(f.Context(), []connectors.Write{update(keys[1], values), update(keys[2], values), update(keys[3], named("skipped"))})
				check(results[0], 2)
				check(results[1], 3)
				f.wantError(results[2].Err, connectors.ClassDenied, "skipped")
				f.want("SELECT count(*) FROM items WHERE touched = exact AT TIME ZONE '"+zone+"'", "3")
				f.want("SELECT count(*) FROM items WHERE day = '2026-03-01 00:00+00' AND lower(span) = day", "4")
			})
		})
	}
}
