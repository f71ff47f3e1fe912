package pact

// Reasons for refusing an op. They are stable codes that are sent in acks. Package wire has the
// same codes, with their descriptions.
const (
	ReasonUnknown   = "pact.unknown"    // the op belongs to another pact
	ReasonNotMember = "pact.not_member" // the site is not a member
	ReasonVersion   = "pact.version"    // the op's pact version is not valid for this field
	ReasonType      = "pact.type"       // no such record type in the pact
	ReasonField     = "pact.field"      // no such register in the pact
	ReasonWriter    = "pact.writer"     // the site may not write this register
	ReasonDelete    = "pact.delete"     // the site may not delete
	ReasonValue     = "pact.value"      // the value is invalid for its field; checked by agents with Checker
	ReasonForged    = "author.forged"   // the author belongs to another site
	ReasonMalformed = "op.malformed"    // a value that the check must read is malformed
	ReasonNewer     = "version.newer"   // a value that the check must read has a newer format
)
