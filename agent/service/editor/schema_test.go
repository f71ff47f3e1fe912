package editor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/connectors"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// slowSystem takes longer to describe its fields than any request waits.
type slowSystem struct {
	*fixture
	calls int
}

const slowAnswer = 2 * firstWait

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

// lateSystem describes its fields after a pause, as when the setup has used up the calls of ten seconds.
type lateSystem struct{ *fixture }

func (s lateSystem) Discover(ctx context.Context) (connectors.Schema, error) {
	time.Sleep(11 * time.Second)
	return s.fixture.Discover(ctx)
}

// Without the fields, the preview of a new sync would lack the copy's type, and an export or an edit would fail.
func TestFirstRequestWaitsOutARateLimit(t *testing.T) {
	for name, req := range map[string]*adminv1.EditDraftRequest{
		"preview": {System: "desk", LastKnownFields: true, CurrentFields: true},
		"edit":    {System: "desk", CurrentFields: true},
		"export":  {System: "desk"},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFixture(t)
			f.system.Object = lateSystem{f}
			resp, err := f.EditDraft(t.Context(), req)
			if err != nil || len(resp.LocalFields) == 0 {
				t.Errorf("%s: got no fields: %v %s", name, err, resp.GetSchemaError())
			}
			time.Sleep(firstWait)
		})
	}
}
