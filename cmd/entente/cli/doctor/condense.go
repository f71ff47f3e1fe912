package doctor

import (
	"fmt"
	"strings"
)

// minCondensed is the number of equal findings from which Condense replaces them.
const minCondensed = 4

// Condense replaces the findings that many systems have in common, such as all tables of a database, by the first of
// them. Its subject then counts the others. Passed checks stay as they are.
func Condense(findings []Finding) (condensed []Finding) {
	common := func(f Finding) Finding {
		if name, ok := strings.CutPrefix(f.Subject, "system "); ok && f.State != OK {
			f.Subject, f.Message, f.Next = "system", strings.ReplaceAll(f.Message, name+": ", ""), strings.TrimSuffix(f.Next, " "+name)
		}
		return f
	}
	count, shown := map[Finding]int{}, map[Finding]bool{}
	for _, f := range findings {
		count[common(f)]++
	}
	for _, f := range findings {
		if key := common(f); key.Subject == "system" && count[key] >= minCondensed {
			if shown[key] {
				continue
			}
			shown[key] = true
			f.Subject += fmt.Sprintf(" and %d more", count[key]-1)
		}
		condensed = append(condensed, f)
	}
	return condensed
}
