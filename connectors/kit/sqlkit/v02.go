package sqlkit

import "encoding/json"

// UnmarshalJSON also accepts the state of version 0.2, which is the highest mark as a bare number.
func (s *markState) UnmarshalJSON(data []byte) error {
	if json.Unmarshal(data, &s.Highest) == nil {
		return nil
	}
	type withoutMethods markState
	return json.Unmarshal(data, (*withoutMethods)(s))
}
