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
type groundTruth struct {
	edits       []edit
	comments    []*comment
	seen        map[string]bool // markers that a user saw before deleting the record or clearing the field
	excused     map[string]bool // see system.excuseOverwrite
	deleted     map[place]bool
	movedFrom   map[place]bool    // former keys of moved records
	reemitted   map[emission]bool // values that an agent may emit again because a user or operator caused it
	private     map[place]string
	labels      []*label
	stockDeltas map[place]int64 // sum of the users' deltas
	parentEdits []parentEdit
	secrets     [][]byte
	count       int
	creates     int
	changes     int // field edits, creates and comments: everything that may cause a write elsewhere
}

// place identifies a local record by its system and key.
type place struct {
	system *system
	key    connectors.Key
}

// edit is one edit of a text field. id is the marker of the new text, and base the marker of the
// text that it replaced.
type edit struct {
	id, base string
	place    place
	field    string
}

// emission is an agent's emitting of the text with a marker.
type emission struct {
	agent *agent
	id    string
}

func newGroundTruth() *groundTruth {
	return &groundTruth{
		seen: map[string]bool{}, excused: map[string]bool{}, deleted: map[place]bool{}, private: map[place]string{}, stockDeltas: map[place]int64{},
		movedFrom: map[place]bool{}, reemitted: map[emission]bool{},
	}
}

func (t *groundTruth) excuse(id string) { t.excused[id] = true }

// newMarker returns a unique marker that no normalizer changes.
func (t *groundTruth) newMarker() string {
	t.count++
	return fmt.Sprintf("q%dq", t.count)
}

// newSecret returns a unique text that must never leave its site.
func (t *groundTruth) newSecret() string {
	t.count++
	s := fmt.Sprintf("zz%dzz", t.count)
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
		for i := range text { // continue after the marker
			if len(text)-i >= len(m) && text[i:i+len(m)] == m {
				text = text[i+len(m):]
				break
			}
		}
	}
}

// clone copies the parts that a restore can revert: stock deltas, labels and comments.
func (t *groundTruth) clone() *groundTruth {
	out := &groundTruth{stockDeltas: maps.Clone(t.stockDeltas)}
	for _, g := range t.labels {
		out.labels = append(out.labels, &label{removedAt: slices.Clone(g.removedAt)})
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
	for _, g := range t.labels {
		follow(&g.place)
		for i := range g.removedAt {
			follow(&g.removedAt[i])
		}
	}
	t.movedFrom[old], t.private[now], t.stockDeltas[now] = true, t.private[old], t.stockDeltas[old]
	delete(t.stockDeltas, old)
}
