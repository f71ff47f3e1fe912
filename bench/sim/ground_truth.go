package sim

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// groundTruth records what users did and saw. The code under test has no access to it.
//
// Every text that a user writes contains a marker, a unique token such as "q17q". The marker
// identifies the edit in any system, even after normalizers have rewritten the text around it.
type groundTruth struct {
	edits           []edit
	comments        []*comment
	seen            map[string]bool // markers that a user saw and then removed, so they need not survive
	unavoidablyLost map[string]bool // markers that no agent could save; see system.recordUnavoidableLosses
	deleted         map[place]bool
	movedFrom       map[place]bool    // former keys of moved records
	reemitted       map[emission]bool // texts that an agent may emit again because a user or operator caused it
	unboundValues   map[place]string  // the local field that the binding does not map
	labels          []*label
	stockDeltas     map[place]int64 // sum of the users' changes to the counter field, "stock"
	parentEdits     []parentEdit
	secrets         [][]byte // texts of internal comments and unbound fields
	tokens          int      // markers and secrets issued so far
	creates         int      // records that users created
	changes         int      // field edits, creates and comments: everything that may cause a write elsewhere
}

// place identifies a local record by its system and key.
type place struct {
	system *system
	key    connectors.Key
}

// edit is one edit of a text field. It has the markers of the new text and of the text that it
// replaced.
type edit struct {
	marker, replaced string
	place            place
	field            string
}

// emission pairs an agent with the marker of a text that it emits.
type emission struct {
	agent  *agent
	marker string
}

func newGroundTruth() *groundTruth {
	return &groundTruth{
		seen: map[string]bool{}, unavoidablyLost: map[string]bool{}, deleted: map[place]bool{}, unboundValues: map[place]string{}, stockDeltas: map[place]int64{},
		movedFrom: map[place]bool{}, reemitted: map[emission]bool{},
	}
}

// newMarker returns a unique marker that no normalizer changes.
func (t *groundTruth) newMarker() string {
	t.tokens++
	return fmt.Sprintf("q%dq", t.tokens)
}

// newSecret returns a unique text that must never leave its site. It does not have the form of a
// marker.
func (t *groundTruth) newSecret() string {
	t.tokens++
	s := fmt.Sprintf("zz%dzz", t.tokens)
	t.secrets = append(t.secrets, []byte(s))
	return s
}

// marker returns the first marker in the text v, or "".
func marker(v value.Value) string {
	text := v.AsText()
	for {
		i := strings.IndexByte(text, 'q')
		if i < 0 {
			return ""
		}
		digits := strings.IndexByte(text[i+1:], 'q')
		if digits > 0 && strings.Trim(text[i+1:i+1+digits], "0123456789") == "" {
			return text[i : i+digits+2]
		}
		text = text[i+1:]
	}
}

// markers returns all markers in the text v.
func markers(v value.Value) (out []string) {
	for text := v.AsText(); ; {
		m := marker(value.Text(text))
		if m == "" {
			return out
		}
		out = append(out, m)
		_, text, _ = strings.Cut(text, m)
	}
}

// snapshot returns a partial copy, with which a follow-up can recall the expectations before a
// restore or an unlink. It has only stockDeltas, each label's removedAt, and each comment's
// wantElsewhere and maybeLost.
func (t *groundTruth) snapshot() *groundTruth {
	out := &groundTruth{stockDeltas: maps.Clone(t.stockDeltas)}
	for _, l := range t.labels {
		out.labels = append(out.labels, &label{removedAt: slices.Clone(l.removedAt)})
	}
	for _, c := range t.comments {
		out.comments = append(out.comments, &comment{wantElsewhere: c.wantElsewhere, maybeLost: c.maybeLost})
	}
	return out
}

// moveRecord transfers the ground truth of a record to its new key.
func (t *groundTruth) moveRecord(old, now place) {
	follow := func(p *place) {
		if *p == old {
			*p = now
		}
	}
	for i := range t.edits {
		follow(&t.edits[i].place)
	}
	for _, c := range t.comments {
		follow(&c.place)
	}
	for _, label := range t.labels {
		follow(&label.place)
		for i := range label.removedAt {
			follow(&label.removedAt[i])
		}
	}
	t.movedFrom[old], t.unboundValues[now], t.stockDeltas[now] = true, t.unboundValues[old], t.stockDeltas[old]
	delete(t.stockDeltas, old)
}
