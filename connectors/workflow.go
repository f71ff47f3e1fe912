package connectors

import "slices"

// Workflow maps each status to the statuses that one write can reach from it. The
// transitions of a status that is not a key are unknown.
type Workflow map[string][]string

// Path returns the shortest sequence of statuses that leads from one status to another, including
// the last, or nil if there is none. Among equally short paths, the transition listed first wins.
// Only statuses for which canVisit returns true are used as intermediate steps.
func (w Workflow) Path(from, to string, canVisit func(status string) bool) []string {
	paths := map[string][]string{from: nil}
	for queue := []string{from}; len(queue) > 0; queue = queue[1:] {
		path := slices.Clip(paths[queue[0]])
		for _, next := range w[queue[0]] {
			if next == to {
				return append(path, next)
			}
			if _, seen := paths[next]; !seen && canVisit(next) {
				paths[next], queue = append(path, next), append(queue, next)
			}
		}
	}
	return nil
}
