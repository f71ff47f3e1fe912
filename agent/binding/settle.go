package binding

import (
	"time"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// The limits of the debounce key. Systems report times in whole seconds.
const (
	minDebounce = time.Second
	maxDebounce = time.Hour
)

// debounce loads the debounce key.
func (l *loader) debounce(r *Rule, in *fieldFile) {
	if in.Debounce.Shape() == yamlfile.Absent {
		return
	}
	text, _ := in.Debounce.Text()
	switch d, err := time.ParseDuration(text); {
	case r.Field.Type.IsSet() || r.Field.Type == pact.TypeCounter || r.Direction == Receive:
		in.Debounce.FailKey("binding.debounce", "remove the key", "only a single value that is sent can wait")
		in.Debounce.FixByRemoving()
	case err != nil || d < minDebounce || d > maxDebounce:
		in.Debounce.Fail("binding.debounce", "write it with its unit, such as 30s or 2m", "want a time of 1s to 1h")
		in.Debounce.FixByReplacing("30s")
	default:
		r.Debounce = d
	}
}

// Debounce returns how long a local value of f must stay unchanged before it is sent, or 0.
func (b *Binding) Debounce(f crdt.Field) time.Duration {
	if r := b.fields[f]; r != nil {
		return r.Debounce
	}
	return 0
}
