package systemio_test

import (
	"context"
	"io"
	"net/url"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt"
)

func TestFaultsDuringOutage(t *testing.T) {
	unavailable, notFound := &connectors.Error{Class: connectors.ClassAmbiguous, Status: 503}, &connectors.Error{Class: connectors.ClassNotFound, Status: 404}
	crashed := &connectors.Error{Class: connectors.ClassAmbiguous, Status: 500}
	login := &connectors.Error{Class: connectors.ClassAmbiguous, Status: 200, Message: httpx.HTMLProblem}
	broken := &connectors.Error{Class: connectors.ClassAmbiguous, Status: 200, Message: "the JSON is incomplete or invalid"}
	for name, c := range map[string]struct {
		err, outage *connectors.Error
		responses   []string
		class       connectors.Class
		bounced     bool
	}{
		"503 for everything":            {unavailable, unavailable, []string{"503 Service Unavailable"}, connectors.ClassAmbiguous, true},
		"503 for this write":            {unavailable, nil, []string{"503 Service Unavailable"}, connectors.ClassAmbiguous, false},
		"503 for its 2nd call":          {unavailable, unavailable, []string{"201 Created", "503 Service Unavailable"}, connectors.ClassAmbiguous, false},
		"500 for everything":            {crashed, crashed, []string{"500 Internal Server Error"}, connectors.ClassAmbiguous, true},
		"500 for this write":            {crashed, nil, []string{"500 Internal Server Error"}, connectors.ClassAmbiguous, false},
		"500 after a 503":               {crashed, unavailable, []string{"500 Internal Server Error"}, connectors.ClassAmbiguous, false},
		"a login page for everything":   {login, login, []string{"200 OK"}, connectors.ClassAmbiguous, true},
		"a login page for its 2nd call": {login, login, []string{"200 OK", "200 OK"}, connectors.ClassAmbiguous, false},
		"broken JSON for everything":    {broken, broken, []string{"200 OK"}, connectors.ClassAmbiguous, false},
		"404 for everything":            {notFound, notFound, nil, connectors.ClassUnavailable, false},
		"404 for this write":            {notFound, nil, nil, connectors.ClassNotFound, false},
	} {
		d := &fakeTarget{write: func(ctx context.Context) (connectors.Receipt, error) {
			for _, response := range c.responses {
				connectors.CallLogOf(ctx).Add("POST /issues", response)
			}
			return connectors.Receipt{}, c.err
		}}
		l := systemio.NewWriter(systemio.WriterConfig{Connector: d, Engine: d, Outage: func(context.Context, bool) *connectors.Error { return c.outage }})
		if err := l.Write(t.Context(), effect.Write{Write: create})(); err != nil {
			t.Fatal(err)
		}
		if f := d.events[0].(event.Written).Fault; f.Class != c.class || f.Bounced != c.bounced {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

// crashing answers every batch with a server error.
type crashing struct {
	*fakeTarget
	sizes []int
}

func (c *crashing) Write(_ context.Context, ws []connectors.Write) []connectors.WriteResult {
	c.sizes = append(c.sizes, len(ws))
	results := make([]connectors.WriteResult, len(ws))
	for i := range results {
		results[i].Err = &connectors.Error{Class: connectors.ClassAmbiguous, Status: 500}
	}
	return results
}

func TestWritesOfCrashedBatchAreSentSeparately(t *testing.T) {
	d := &crashing{fakeTarget: &fakeTarget{}}
	l := systemio.NewWriter(systemio.WriterConfig{Connector: d, Engine: d, WriteBatch: 10})
	for range 2 {
		var runs []func() error
		for i := range byte(3) {
			if run := l.Write(t.Context(), effect.Write{Intent: model.IntentRef{Record: crdt.RecordID{i}}, Write: create}); run != nil {
				runs = append(runs, run)
			}
		}
		for _, run := range runs {
			if err := run(); err != nil {
				t.Fatal(err)
			}
		}
	}
	if len(d.sizes) != 4 || d.sizes[0] != 3 {
		t.Errorf("batches of %v", d.sizes)
	}
}

// refusing rejects every write because a unique value is taken.
type refusing crashing

func (r *refusing) Write(_ context.Context, ws []connectors.Write) []connectors.WriteResult {
	r.sizes = append(r.sizes, len(ws))
	return slices.Repeat([]connectors.WriteResult{{Err: &connectors.Error{Class: connectors.ClassInvalid, Taken: true}}}, len(ws))
}

func TestBlockedUpdatesWaitForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &refusing{fakeTarget: &fakeTarget{}}
		l := systemio.NewWriter(systemio.WriterConfig{Connector: d, Engine: d, WriteBatch: 10})
		for range 2 {
			for i := range byte(3) {
				w := effect.Write{Intent: model.IntentRef{Record: crdt.RecordID{i}}, Write: connectors.Write{Kind: connectors.WriteUpdate}}
				if run := l.Write(t.Context(), w); run != nil {
					go func() {
						if err := run(); err != nil {
							t.Error(err)
						}
					}()
				}
				synctest.Wait()
			}
			time.Sleep(time.Minute)
		}
		if synctest.Wait(); !slices.Equal(d.sizes, []int{1, 1, 1, 3}) {
			t.Errorf("batches of %v", d.sizes)
		}
	})
}

func TestCreateWaitsForTheEndOfAnOutageThatWouldMakeItAmbiguous(t *testing.T) {
	for name, c := range map[string]struct {
		outage connectors.Error
		sent   bool
	}{
		"bad gateway":       {connectors.Error{Status: 502}, false},
		"gateway timeout":   {connectors.Error{Status: 504}, false},
		"broken connection": {connectors.Error{Err: &url.Error{Err: io.EOF}}, false},
		"broken search":     {connectors.Error{Status: 500}, true},
	} {
		sent := false
		d := &fakeTarget{write: func(context.Context) (connectors.Receipt, error) {
			sent = true
			return connectors.Receipt{}, &connectors.Error{Class: connectors.ClassAmbiguous}
		}}
		c.outage.Class = connectors.ClassUnavailable
		l := systemio.NewWriter(systemio.WriterConfig{Connector: d, Engine: d, Outage: func(context.Context, bool) *connectors.Error { return &c.outage }})
		if err := l.Write(t.Context(), effect.Write{Write: create})(); err != nil {
			t.Fatal(err)
		}
		if f := d.events[0].(event.Written).Fault; sent != c.sent || (f.Class == connectors.ClassAmbiguous) != c.sent {
			t.Errorf("%s: sent is %t, with the result %+v", name, sent, f)
		}
	}
}
