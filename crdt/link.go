package crdt

import "strings"

// FieldMergedInto is the register by which a record is joined to another one that was
// found to be the same thing: it holds that one's id, which is the smaller, or null
// where the two were told apart again.
const FieldMergedInto Field = "~same"

// Prefixes of the registers that belong to one system of one site.
const (
	linkPrefix     = "~link/"
	numberPrefix   = "~number/"
	cutoffPrefix   = "~cutoff/"
	absentPrefix   = "~absent/"
	heldPrefix     = "~held/"
	backfillPrefix = "~backfill/"
)

// LinkField names the register that ties a record to its local key in one
// system of one site. Its value is sealed with the site's own key: nobody else
// can read it, and a lost agent disk can be rebuilt without creating anything
// twice. The system's name has the alphabet of [Site].
func LinkField(site Site, system string) Field {
	return linkPrefix + Field(site) + "/" + Field(system)
}

// LinkOf returns the site and system whose link f is.
func (f Field) LinkOf() (site Site, system string, ok bool) { return f.systemAfter(linkPrefix) }

// NumberField names the register in which a system publishes its number and URL of a
// record, as a list of two texts. Every member can read it.
func NumberField(site Site, system string) Field {
	return numberPrefix + Field(site) + "/" + Field(system)
}

// NumberOf returns the site and system whose number f holds.
func (f Field) NumberOf() (site Site, system string, ok bool) { return f.systemAfter(numberPrefix) }

// CutoffField names the register that describes the comments, attachments and worklogs
// that another tool had synced before a system's record was linked.
func CutoffField(site Site, system string) Field {
	return cutoffPrefix + Field(site) + "/" + Field(system)
}

// AbsenceField names the register in which a site reports that one of its systems no
// longer has a linked record. It is null while the system has the record.
func AbsenceField(site Site, system string) Field {
	return absentPrefix + Field(site) + "/" + Field(system)
}

// AbsenceOf returns the site and system whose absence f reports.
func (f Field) AbsenceOf() (site Site, system string, ok bool) { return f.systemAfter(absentPrefix) }

// HeldField names the register in which a system reports the received values of a record
// that it cannot apply. It maps a field of the pact to the [OpID.String] of the held version.
// An entry whose version is no longer the field's has no meaning.
func HeldField(site Site, system string) Field {
	return heldPrefix + Field(site) + "/" + Field(system)
}

// HeldOf returns the site and system whose holds f reports.
func (f Field) HeldOf() (site Site, system string, ok bool) { return f.systemAfter(heldPrefix) }

// BackfillField names the register that marks a record as shared by a backfill of one
// agent. Its stamp separates the record's past from its live edits.
func BackfillField(site Site, agent AgentName) Field {
	return backfillPrefix + Field(site) + "/" + Field(agent)
}

// Owner returns the only site that may write f, if f is one of the fields above.
func (f Field) Owner() (Site, bool) {
	for _, prefix := range [...]string{linkPrefix, numberPrefix, cutoffPrefix, absentPrefix, heldPrefix, backfillPrefix} {
		if site, _, ok := f.systemAfter(prefix); ok {
			return site, true
		}
	}
	return "", false
}

func (f Field) systemAfter(prefix string) (site Site, system string, ok bool) {
	rest, ok := strings.CutPrefix(string(f), prefix)
	name, system, cut := strings.Cut(rest, "/")
	ok = ok && cut &&
		checkName("site", name, NameBytesMax, false) == nil &&
		checkName("system", system, NameBytesMax, false) == nil
	if !ok {
		return "", "", false
	}
	return Site(name), system, true
}

// LeaseRecord is the record that is none: its link registers (LinkField of a site and
// an agent's name) say which incarnation of an agent works. Of two copies of one agent
// the older one reads there that it is to stop.
func LeaseRecord() RecordID { return RecordID([]byte("entente-lease-01")) }
