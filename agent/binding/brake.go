package binding

import (
	"strings"

	"github.com/entente-sync/entente/agent/yamlfile"
)

// brakeKinds lists the keys of the brakes mapping.
var brakeKinds = []string{"change_in", "change_out", "create_in", "create_out", "delete_in", "delete_out"}

// A brake limit is a number up to maxBrakeLimit, or noLimit.
const (
	maxBrakeLimit = 1_000_000_000
	noLimit       = "none"
)

// brakeDoc describes the changes that a kind of brake counts.
func brakeDoc(kind string) string {
	verb, way, _ := strings.Cut(kind, "_")
	what := map[string]string{"create": "new records", "change": "edited fields", "delete": "deletions"}[verb]
	if way == "in" {
		return what + " from elsewhere"
	}
	return what + " of this system"
}

// brakes loads the hourly limits.
func (l *loader) brakes(n yamlfile.Node) {
	if n.Shape() == yamlfile.Absent {
		return
	}
	if !n.Want(yamlfile.Mapping) {
		return
	}
	l.b.brakes = map[string]int{}
	known := map[string]bool{}
	for _, kind := range brakeKinds {
		known[kind] = true
	}
	for _, e := range n.Entries() {
		if !known[e.Key] {
			e.Value.FailKey("binding.brake", yamlfile.DidYouMean(e.Key, brakeKinds), "there is no brake %q", e.Key)
			continue
		}
		scalar, _ := e.Value.Scalar()
		switch limit := scalar.(type) {
		case string:
			if limit == noLimit {
				l.b.brakes[e.Key] = -1
				continue
			}
		case int64:
			if limit > 0 && limit <= maxBrakeLimit {
				l.b.brakes[e.Key] = int(limit)
				continue
			}
		}
		e.Value.Fail("binding.brake", "a number of 1 or more in an hour, or none", "the limit cannot be read")
	}
}
