package editor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// slowSystem takes longer to describe its fields than any request waits.
type slowSystem struct {
	*fixture
	calls int
}

const slowAnswer = 4 * fullWait

func (s *slowSystem) Discover(ctx context.Context) (connectors.Schema, error) {
	s.calls++
	select {
	case <-time.After(slowAnswer):
		return s.fixture.Discover(ctx)
	case <-ctx.Done():
		return connectors.Schema{}, ctx.Err()
	}
}

func TestASlowSystemHasItsLastKnownFields(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		slow := &slowSystem{fixture: f}
		f.system.Object = slow
		f.system.KnownSchema = &connectors.Schema{Fields: []connectors.FieldSchema{{Name: "title", Kind: connectors.FieldText}}}
		for range 3 {
			start := time.Now()
			if resp := f.edit(nil); len(resp.LocalFields) != 1 || resp.SchemaError != "" || time.Since(start) > briefWait {
				t.Errorf("after %s: got the fields %v and the error %q", time.Since(start), resp.LocalFields, resp.SchemaError)
			}
		}
		time.Sleep(slowAnswer)
		if resp := f.edit(nil); len(resp.LocalFields) < 2 || slow.calls != 1 {
			t.Errorf("after %d calls: got the fields %v, want those of the late answer", slow.calls, resp.LocalFields)
		}
	})
}

func TestUnknownFieldsOfASlowSystemArriveLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.system.Object = &slowSystem{fixture: f}
		if resp := f.edit(nil); resp.SchemaError != errSlow.Error() {
			t.Errorf("got the error %q", resp.SchemaError)
		}
		time.Sleep(slowAnswer)
		if resp := f.edit(nil); len(resp.LocalFields) == 0 || resp.SchemaError != "" {
			t.Errorf("got the fields %v and the error %q", resp.LocalFields, resp.SchemaError)
		}
	})
}
