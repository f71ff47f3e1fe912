package workspace

import (
	"cmp"
	"os"
	"slices"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// ApplyFixes applies the safe fixes of findings to their files and returns the number applied. It
// applies at most one per line, because two may overlap; lint again to find the rest.
func ApplyFixes(findings []yamlfile.Finding) (int, error) {
	edits := map[string][]yamlfile.Fix{}
	for _, f := range findings {
		if f.Fix.Safe {
			edits[f.File] = append(edits[f.File], f.Fix)
		}
	}
	applied := 0
	for file, fixes := range edits {
		src, err := os.ReadFile(file)
		if err != nil {
			return applied, err
		}
		// Edit from the bottom, so that line numbers stay valid.
		slices.SortFunc(fixes, func(a, b yamlfile.Fix) int { return cmp.Compare(b.Line, a.Line) })
		line, before := 0, applied
		for _, fix := range fixes {
			if fix.Line == line {
				continue
			}
			if fixed, ok := fix.Apply(src); ok {
				src, line = fixed, fix.Line
				applied++
			}
		}
		if applied == before {
			continue
		}
		if err := atomicfile.Rewrite(file, src); err != nil {
			return applied, err
		}
	}
	return applied, nil
}
