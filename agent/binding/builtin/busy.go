package builtin

// busyPrefix begins the UID of a busy copy. With the original's UID, a server would put a later invitation into the copy.
const busyPrefix = `"entente-busy-"`

// The expressions in the rules of a calendar that shares only its busy times.
const (
	// BusyMatch leaves out free events and busy copies.
	BusyMatch = `it.free != true && !it.uid.startsWith(` + busyPrefix + `)`
	// BusyStatus cancels the copy of an event that becomes free.
	BusyStatus = `record.free == true ? dyn("canceled") : has(it.value) ? dyn(it.value) : null`
	BusyTitle  = `has(it.value) ? dyn("Busy") : null`
)

// The expressions for the UID in a calendar that gets busy times.
const (
	BusyUIDRead  = `it.value.startsWith(` + busyPrefix + `) ? it.value.substring(size(` + busyPrefix + `)) : it.value`
	BusyUIDWrite = busyPrefix + ` + it`
)

// BusyOccurrence is the local part that takes the place of a changed occurrence's part "other". It says only whether the occurrence is
// canceled or free, and whether its change applies to the later occurrences.
const BusyOccurrence = "availability"
