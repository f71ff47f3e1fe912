package crdt

import (
	"strconv"
	"strings"
)

// FieldMergedInto is the register that merges a record into a duplicate of it. It holds the ID of
// the merge target, which is the smaller of the two, or null after the merge was undone.
const FieldMergedInto Field = "~same"

// Prefixes of the registers that belong to one system or agent of one site.
const (
	linkPrefix        = "~link/"
	numberPrefix      = "~number/"
	cutoffPrefix      = "~cutoff/"
	absentPrefix      = "~absent/"
	heldPrefix        = "~held/"
	backfillPrefix    = "~backfill/"
	attestationPrefix = "~head/"
	unsharedPrefix    = "~unshared/"
	keysPrefix        = "~keys/"
	loadPrefix        = "~load/"
)

// LinkField returns the register that links a record to its local key in one system of a site. Its
// value is sealed with the site's own key. Other sites cannot read it, and an agent that lost its
// store can restore its links without creating duplicates. The system name has the syntax of
// [Site].
func LinkField(site Site, system string) Field {
	return linkPrefix + Field(site) + "/" + Field(system)
}

// LinkOf returns the site and system whose link register is f.
func (f Field) LinkOf() (site Site, system string, ok bool) { return f.systemAfter(linkPrefix) }

// IsPrivate reports whether f is a link register, whose value only its author needs.
func (f Field) IsPrivate() bool { return strings.HasPrefix(string(f), linkPrefix) }

// NumberField returns the register in which a system publishes its number and URL of a record, as a
// list of two texts. Every member can read it.
func NumberField(site Site, system string) Field {
	return numberPrefix + Field(site) + "/" + Field(system)
}

// NumberOf returns the site and system whose number f holds.
func (f Field) NumberOf() (site Site, system string, ok bool) { return f.systemAfter(numberPrefix) }

// CutoffField returns the register that identifies the comments, attachments and worklogs that
// another tool had synced before a system's record was linked, so that they are not copied again.
func CutoffField(site Site, system string) Field {
	return cutoffPrefix + Field(site) + "/" + Field(system)
}

// AbsenceField returns the register in which a site reports that one of its systems no longer has a
// linked record. It is null while the system has the record.
func AbsenceField(site Site, system string) Field {
	return absentPrefix + Field(site) + "/" + Field(system)
}

// AbsenceOf returns the site and system whose absence f reports.
func (f Field) AbsenceOf() (site Site, system string, ok bool) { return f.systemAfter(absentPrefix) }

// HeldField returns the register in which a system reports the received values of a record that it
// cannot apply. It maps a field of the pact to the [OpID.String] of the held version. An entry is
// obsolete once the field has another version.
func HeldField(site Site, system string) Field {
	return heldPrefix + Field(site) + "/" + Field(system)
}

// HeldOf returns the site and system whose holds f reports.
func (f Field) HeldOf() (site Site, system string, ok bool) { return f.systemAfter(heldPrefix) }

// UnsharedField returns the register that is true while the system from which a record or an entry
// came no longer shares it. Its value is never encrypted, because later members must read it.
func UnsharedField(site Site, system string) Field {
	return unsharedPrefix + Field(site) + "/" + Field(system)
}

// IsUnshared reports whether f is an [UnsharedField].
func (f Field) IsUnshared() bool {
	_, _, ok := f.systemAfter(unsharedPrefix)
	return ok
}

// ValueKeysField returns a register in which an agent gives later members the keys of a record's
// current values. page counts from 0.
func ValueKeysField(site Site, agent AgentName, page int) Field {
	return keysPrefix + Field(site) + "/" + Field(agent) + "/" + Field(strconv.Itoa(page))
}

// valueKeysOf returns the site of a [ValueKeysField].
func (f Field) valueKeysOf() (site Site, ok bool) {
	rest, ok := strings.CutPrefix(string(f), keysPrefix)
	if !ok {
		return "", false
	}
	parts := strings.Split(rest, "/")
	if len(parts) != 3 || checkName("site", parts[0], false) != nil {
		return "", false
	}
	return Site(parts[0]), true
}

// IsValueKeys reports whether f is a [ValueKeysField].
func (f Field) IsValueKeys() bool {
	_, ok := f.valueKeysOf()
	return ok
}

// BackfillField returns the register that marks a record as shared by an agent's backfill. Its
// stamp separates the values that the record already had from later edits.
func BackfillField(site Site, agent AgentName) Field {
	return backfillPrefix + Field(site) + "/" + Field(agent)
}

// Owner returns the only site that may write f, if f is a per-site register such as a link.
func (f Field) Owner() (Site, bool) {
	if !f.Reserved() {
		return "", false
	}
	for _, prefix := range [...]string{linkPrefix, tombstonePrefix, erasureReportPrefix, numberPrefix, cutoffPrefix, absentPrefix, heldPrefix, backfillPrefix, unsharedPrefix, attestationPrefix, loadPrefix} {
		if site, _, ok := f.systemAfter(prefix); ok {
			return site, true
		}
	}
	return f.valueKeysOf()
}

func (f Field) systemAfter(prefix string) (site Site, system string, ok bool) {
	rest, ok := strings.CutPrefix(string(f), prefix)
	if !ok {
		return "", "", false
	}
	name, system, cut := strings.Cut(rest, "/")
	ok = cut &&
		checkName("site", name, false) == nil &&
		checkName("system", system, false) == nil
	if !ok {
		return "", "", false
	}
	return Site(name), system, true
}

// LeaseRecord returns the ID of the pseudo-record that holds agent leases. Its link registers,
// named by site and agent, hold each agent's active incarnation. If two copies of an agent run, the
// older one sees the newer lease and stops.
func LeaseRecord() RecordID { return RecordID([]byte("entente-lease-01")) }

// TableRecord returns the ID of a pseudo-record of each record type. A link register of it stands for the links of all rows of a table
// whose keys follow from those of their records.
func TableRecord() RecordID { return RecordID([]byte("entente-table-01")) }

// AttestationField returns the register of [LeaseRecord] in which an agent publishes its attestation: a summary of
// the state that it has received from the hub.
func AttestationField(site Site, agent AgentName) Field {
	return attestationPrefix + Field(site) + "/" + Field(agent)
}

// IsAttestation reports whether k is the register of an attestation.
func (k Key) IsAttestation() bool {
	return strings.HasPrefix(string(k.Field), attestationPrefix) && k.Record == LeaseRecord()
}

// LoadField returns the register of [LeaseRecord], under a record type, that is true while a system shares
// the records of that type which it had before it was bound, and false afterward.
func LoadField(site Site, system string) Field {
	return loadPrefix + Field(site) + "/" + Field(system)
}

// LoadOf returns the site and system whose [LoadField] is f.
func (f Field) LoadOf() (site Site, system string, ok bool) { return f.systemAfter(loadPrefix) }
