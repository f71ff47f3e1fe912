package memory

import (
	"maps"

	"github.com/entente-sync/entente/connectors"
)

// Counts holds the numbers of calls and writes. Tests use it to prove that there were no echoes and
// no duplicates.
type Counts struct {
	// Calls counts the calls of all connectors, including failed ones. A batch
	// counts once per record.
	Calls map[Call]int
	// Requests is the sum of Calls, except that a batch of up to ReadBatch or
	// WriteBatch records counts once.
	Requests int
	// Scans counts the pages of Scan. They are included in Calls[CallList].
	Scans int

	// The remaining fields count only the applied writes of the system's account.
	Notifications int // writes that would notify users; see Capabilities.Quiet
	Kinds         map[connectors.WriteKind]int
	Records       map[connectors.Key]map[connectors.WriteKind]int
	Fields        map[connectors.Key]map[string]int // writes that named the field
	NoOps         map[connectors.Key]int            // updates that changed nothing (echoes)
}

func newCounts() Counts {
	return Counts{
		Calls: map[Call]int{}, Kinds: map[connectors.WriteKind]int{},
		Records: map[connectors.Key]map[connectors.WriteKind]int{},
		Fields:  map[connectors.Key]map[string]int{}, NoOps: map[connectors.Key]int{},
	}
}

func (c *Counts) add(key connectors.Key, kind connectors.WriteKind) {
	c.Kinds[kind]++
	if c.Records[key] == nil {
		c.Records[key] = map[connectors.WriteKind]int{}
	}
	c.Records[key][kind]++
}

func (c *Counts) addField(key connectors.Key, field string) {
	if c.Fields[key] == nil {
		c.Fields[key] = map[string]int{}
	}
	c.Fields[key][field]++
}

// Writes returns the number of writes of all kinds.
func (c Counts) Writes() int {
	n := 0
	for _, k := range c.Kinds {
		n += k
	}
	return n
}

// Counts returns the counts since the last ResetCounts.
func (s *System) Counts() Counts {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := newCounts()
	c.Requests, c.Scans, c.Notifications = s.counts.Requests, s.counts.Scans, s.counts.Notifications
	maps.Copy(c.Calls, s.counts.Calls)
	maps.Copy(c.Kinds, s.counts.Kinds)
	maps.Copy(c.NoOps, s.counts.NoOps)
	for key, m := range s.counts.Records {
		c.Records[key] = maps.Clone(m)
	}
	for key, m := range s.counts.Fields {
		c.Fields[key] = maps.Clone(m)
	}
	return c
}

// ResetCounts sets all counts to zero.
func (s *System) ResetCounts() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts = newCounts()
}
