package sqlkit

import "testing"

func TestValidateScopeChecksTheFilter(t *testing.T) {
	for filter, valid := range map[string]bool{
		"":                                 true,
		"(a = 1) OR (b = 2)":               true,
		`"a)" = 'it''s )' /* ( */ -- it's`: true,
		"a) OR (b":                         false,
		"a -- (\n) OR (b":                  false,
		"(a":                               false,
		"a = 'b":                           false,
		"a /* b":                           false,
		"a = ';'":                          false,
	} {
		if err := ValidateScope("db", "", filter, nil, nil); (err == nil) != valid {
			t.Errorf("filter %q: got the error %v", filter, err)
		}
	}
}
