package txn

import (
	"errors"
	"reflect"
	"testing"

	"github.com/entente-sync/entente/agent/core/effect"
)

func TestFinishAddsOnePublishPerPact(t *testing.T) {
	step := New(nil, nil, 0)
	step.RequestPublish("tickets", true)
	step.RequestPublish("bugs", false)
	step.RequestPublish("tickets", false)
	step.AddEffect(effect.Wake{AtMillis: 1})
	got, err := step.Finish()
	want := []effect.Effect{effect.Wake{AtMillis: 1}, effect.Publish{Pact: "bugs"}, effect.Publish{Pact: "tickets", Rewind: true}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("Finish() = %v, %v; want %v", got, err, want)
	}
}

func TestFinishReturnsFirstFailure(t *testing.T) {
	step, first := New(nil, nil, 0), errors.New("first")
	step.AddEffect(effect.Wake{})
	for _, err := range []error{nil, first, errors.New("second"), nil} {
		step.Fail(err)
	}
	if effects, err := step.Finish(); effects != nil || !errors.Is(err, first) {
		t.Errorf("Finish() = %v, %v; want no effects and %v", effects, err, first)
	}
}
