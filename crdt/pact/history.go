package pact

import "github.com/entente-sync/entente/crdt"

// Earlier returns the earlier version of the pact with the given number, or nil.
func (p *Pact) Earlier(version uint32) *Pact {
	for q := p.Previous; q != nil && q.Version >= version; q = q.Previous {
		if q.Version == version {
			return q
		}
	}
	return nil
}

// WithdrawnIn returns the version since which CheckOp has refused op. It returns 0 if p allows op, or
// if no version has done so since the one that op names. A hub may have accepted such an op before
// the returned version took effect, but not afterward.
func (p *Pact) WithdrawnIn(op *crdt.Op) uint32 {
	if op.PactVersion >= p.Version {
		return 0
	}
	var refusing uint32
	for q := p; q != nil && q.Version >= op.PactVersion; q = q.Previous {
		if q.CheckOp(op.Author.Site, op) == "" {
			return refusing
		}
		refusing = q.Version
	}
	return 0
}

// EverAllowedMerges reports whether this or an earlier version lets a site merge records.
func (p *Pact) EverAllowedMerges() bool {
	for q := p; q != nil; q = q.Previous {
		if len(q.Merges) > 0 {
			return true
		}
	}
	return false
}

// KeepsValuesOf reports whether a field that changes from type old to t keeps its values.
func (t FieldType) KeepsValuesOf(old FieldType) bool {
	isText := func(t FieldType) bool { return t == TypeText || t == TypeRichText }
	return t == old || isText(t) && (isText(old) || old == TypeEnum)
}
