package doctor

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// minCondensed is the number of equal findings from which Condense replaces them.
const minCondensed = 4

// Condense replaces the findings that many systems have in common, such as all tables of a database, by the first of
// them. Its subject then counts the others. Passed checks stay as they are.
func Condense(findings []*adminv1.Problem) (condensed []*adminv1.Problem) {
	type kind struct {
		check, message, remedy string
		severity               adminv1.Problem_Severity
	}
	kindOf := func(p *adminv1.Problem) (k kind) {
		if name, ok := strings.CutPrefix(p.Subject, "system "); ok && p.Severity != problem.Passed {
			k = kind{p.Check, strings.ReplaceAll(p.Message, name+": ", ""), strings.TrimSuffix(p.Remedy, " "+name), p.Severity}
		}
		return k
	}
	count, shown := map[kind]int{}, map[kind]bool{}
	for _, p := range findings {
		count[kindOf(p)]++
	}
	for _, p := range findings {
		if k := kindOf(p); k != (kind{}) && count[k] >= minCondensed {
			if shown[k] {
				continue
			}
			shown[k], p = true, proto.CloneOf(p)
			p.Subject += fmt.Sprintf(" and %d more", count[k]-1)
		}
		condensed = append(condensed, p)
	}
	return condensed
}
