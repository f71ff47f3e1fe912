package crdt

import "strings"

// A record is erased once it has an erasure tombstone. Every replica then drops the record's registers,
// except those for which SurvivesErasure is true, and discards later versions of them. The surviving
// registers are joined without conflict records. The result does not depend on the order of the ops.

const (
	tombstonePrefix     = "~erase/"
	erasureReportPrefix = "~erased/"
)

// TombstoneField returns the register with which an agent erases a record or an entry for good. Its
// value is plain: true if that agent also deletes the copies in its own systems.
func TombstoneField(site Site, agent AgentName) Field {
	return tombstonePrefix + Field(site) + "/" + Field(agent)
}

// IsTombstone reports whether f has the form of a TombstoneField.
func (f Field) IsTombstone() bool { return strings.HasPrefix(string(f), tombstonePrefix) }

// ErasureReportField returns the register in which an agent reports how far it has carried out the
// erasure of a record. Its value is plain.
func ErasureReportField(site Site, agent AgentName) Field {
	return erasureReportPrefix + Field(site) + "/" + Field(agent)
}

// IsErasure reports whether f is a tombstone or the report of an erasure.
func (f Field) IsErasure() bool {
	return f.IsTombstone() || strings.HasPrefix(string(f), erasureReportPrefix)
}

// SurvivesErasure reports whether an erased record keeps its register f. The links stay, because an agent that has lost
// its store needs its own to find the local copy. Only their author can read them, and it overwrites them.
func (f Field) SurvivesErasure() bool { return f.IsErasure() || f.IsPrivate() }
