package ledger

import "slices"

// A Level tells which ledgers a program can read. Each release that reads more has the next number. An agent names its level in
// the handshake, and the hub lets a sync wait for a member whose level is too low.
type Level uint8

// The levels. An agent that names none has Level03.
const (
	// Level03 reads what version 0.3 writes.
	Level03 Level = 1
	// Level04 also reads what version 0.2 has written.
	Level04 Level = 2

	// OwnLevel is the level of this program.
	OwnLevel = Level04
)

// Release returns the first version of Entente that has the level, such as "0.4", or "" if this program does not know it.
func (l Level) Release() string { return map[Level]string{Level03: "0.3", Level04: "0.4"}[l] }

// Needs returns the lowest level that can read the ledger's versions and invitations.
func (l *Ledger) Needs() Level {
	if slices.ContainsFunc(slices.Concat(l.Versions, l.Proposals), func(v *Version) bool { return v.isV02 }) ||
		slices.ContainsFunc(l.Invitations, func(inv *Invitation) bool { return inv.isV02 }) {
		return Level04
	}
	return Level03
}

// Needs returns the lowest level that can decode the entry. That of a malformed entry is Level03, because every level refuses it.
func (e Entry) Needs() Level {
	if isV02, _ := inspectV02(e); isV02 {
		return Level04
	}
	return Level03
}
