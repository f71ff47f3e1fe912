package binding

import (
	"time"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// Bounds of a settle time: systems tell whole seconds, and nobody types for hours.
const (
	settleMin = time.Second
	settleMax = time.Hour
)

// settle reads how long a value must stand before it travels.
func (l *loader) settle(r *rule, in *fieldFile) {
	if in.Settle.Shape() == yamlfile.Absent {
		return
	}
	text, _ := in.Settle.Text()
	switch d, err := time.ParseDuration(text); {
	case r.field.Type.IsSet() || r.field.Type == pact.TypeCounter || r.direction == Receive:
		in.Settle.FailKey("binding.debounce", "remove the key", "only a single value that is sent can wait")
		in.Settle.FixedWithout()
	case err != nil || d < settleMin || d > settleMax:
		in.Settle.Fail("binding.debounce", "write it with its unit, such as 30s or 2m", "want a time of 1s to 1h")
		in.Settle.FixedTo("30s")
	default:
		r.settle = d
	}
}

// Settle returns how long a local value of f must stand unchanged before it travels; 0
// if it travels at once.
func (b *Binding) Debounce(f crdt.Field) time.Duration {
	if r := b.fields[f]; r != nil {
		return r.settle
	}
	return 0
}
