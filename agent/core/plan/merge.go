package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file applies the conflict policy "merge", which combines two concurrent edits of a text, an address or a list of items.
// base is the value that both edits started from, mine is this site's edit, and theirs is the other edit. The edits clash if both
// have changed the same words or the same part differently.

// merges reports whether conflicts of a field are resolved by a three-way merge.
func merges(f *pact.Field) bool {
	return f.Policy() == pact.PolicyMerge && (f.Type == pact.TypeText || f.Type == pact.TypeRichText || f.Type.HasParts())
}

// mergeValues merges two edits of base. If the edits clash, clash says where, in words for a user. Otherwise clash is "".
func mergeValues(f *pact.Field, base, mine, theirs value.Value) (merged value.Value, clash string) {
	if !f.Type.HasParts() {
		return mergeTexts(base.AsText(), mine.AsText(), theirs.AsText())
	}
	merged, parts := mergeParts(f, base, mine, theirs)
	switch {
	case len(parts) == 0:
		return merged, ""
	case slices.Contains(parts, RemovedParts):
		return merged, "one side removed an item that the other side changed"
	case f.Type == pact.TypeItems:
		return merged, "both sides changed " + strings.Join(parts, ", ") + " of the same item"
	}
	return merged, "both sides changed " + strings.Join(parts, ", ")
}

// mergeParts merges two edits of an address or of a list of items. clashes names the parts that both edits have changed
// differently. For these parts, the result follows mine; see [MergeItems].
func mergeParts(f *pact.Field, base, mine, theirs value.Value) (merged value.Value, clashes []string) {
	if f.Type == pact.TypeAddress {
		return MergeParts(base, mine, theirs)
	}
	items, clashes := MergeItems(f.Key, MergeElements(base), MergeElements(mine), MergeElements(theirs))
	return f.SortItems(items), clashes
}

// mergeTexts is mergeValues for a text. The result is null if the edits clash.
func mergeTexts(base, mine, theirs string) (merged value.Value, clash string) {
	text, overlaps := MergeText(base, mine, theirs)
	if len(overlaps) > 0 { // a system may have changed line endings and whitespace throughout
		text, overlaps = MergeText(model.TrimText(base), model.TrimText(mine), model.TrimText(theirs))
	}
	switch {
	case len(overlaps) > 0:
		return value.Null(), "both sides changed the same words, at " + formatLines(overlaps)
	case text == "":
		return value.Null(), ""
	}
	return value.Text(text), ""
}

// formatLines lists the first few line numbers for a message.
func formatLines(lines []int) string {
	const maxLines = 3
	var text []string
	for _, line := range lines[:min(len(lines), maxLines)] {
		text = append(text, fmt.Sprint("line ", line))
	}
	if len(lines) > maxLines {
		text = append(text, "and more")
	}
	return strings.Join(text, ", ")
}
