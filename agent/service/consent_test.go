package service_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestConsentTimesReplaceTheStampsOfOptIns(t *testing.T) {
	const stampMillis, journalMillis = 1000, 5000
	id := crdt.OpID{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 1}, Seq: 1}
	for name, c := range map[string]struct {
		times service.ConsentTimes
		value string
		want  int64
	}{
		"opt-in":          {service.ConsentTimes{id: journalMillis}, pact.Subscribed, journalMillis},
		"unsubscribe":     {service.ConsentTimes{id: journalMillis}, pact.Unsubscribed, stampMillis},
		"expired journal": {service.ConsentTimes{}, pact.Pending, 0},
		"another field":   {nil, pact.Subscribed, stampMillis},
	} {
		v := service.Version(id, crdt.StampOf(stampMillis, 0))
		v.Value = &adminv1.FieldValue{Text: c.value}
		if c.times.Apply(v, nil); service.Millis(v.At) != c.want {
			t.Errorf("%s: the time is %d, want %d", name, service.Millis(v.At), c.want)
		}
	}
}
