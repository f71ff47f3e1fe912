package conformance

import (
	"context"
	"fmt"
)

// CaseNames returns the names of all cases.
func CaseNames() (names []string) {
	for _, tc := range allCases {
		names = append(names, tc.name)
	}
	return names
}

// RunCase runs one case in a session of its own.
func RunCase(ctx context.Context, d Driver, name string) (Result, error) {
	s, err := newSession(ctx, d)
	if err != nil {
		return Result{}, err
	}
	defer s.close()
	for _, tc := range allCases {
		if tc.name != name {
			continue
		}
		if result, skip := s.skipResult(tc); skip {
			return result, nil
		}
		return s.run(ctx, tc), nil
	}
	return Result{}, fmt.Errorf("unknown case %q", name)
}
