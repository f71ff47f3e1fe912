package workspace

import (
	"cmp"
	"os"
	"slices"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// Mend makes the safe edits that findings propose, at most one in a line since the next
// may have been about the same words, and returns how many. What is left is found by
// looking again. A file without one is not written.
func Mend(findings []yamlfile.Finding) (int, error) {
	edits := map[string][]yamlfile.Fix{}
	for _, f := range findings {
		if f.Fix.Safe {
			edits[f.File] = append(edits[f.File], f.Fix)
		}
	}
	made := 0
	for file, fixes := range edits {
		src, err := os.ReadFile(file)
		if err != nil {
			return made, err
		}
		// From the end, so that lines above keep their numbers.
		slices.SortFunc(fixes, func(a, b yamlfile.Fix) int { return cmp.Compare(b.Line, a.Line) })
		line, before := 0, made
		for _, fix := range fixes {
			if fix.Line == line {
				continue
			}
			if mended, ok := fix.Apply(src); ok {
				src, line = mended, fix.Line
				made++
			}
		}
		if made == before {
			continue
		}
		if err := atomicfile.Rewrite(file, src); err != nil {
			return made, err
		}
	}
	return made, nil
}
