package connectors

import "slices"

// Workflow says of each status to which others it can be moved in one write. Of a
// status that is no key nothing is known.
type Workflow map[string][]string

// Path returns the fewest statuses that lead from one to another, the last one
// included; nil if there are none. Of equally short ways the one that is listed first is
// taken. On the way it stops only where stop allows it.
func (w Workflow) Path(from, to string, stop func(status string) bool) []string {
	ways := map[string][]string{from: nil}
	for queue := []string{from}; len(queue) > 0; queue = queue[1:] {
		way := slices.Clip(ways[queue[0]])
		for _, next := range w[queue[0]] {
			if next == to {
				return append(way, next)
			}
			if _, seen := ways[next]; !seen && stop(next) {
				ways[next], queue = append(way, next), append(queue, next)
			}
		}
	}
	return nil
}
