package command

// DropEncoded clears the cached encoding of the ops.
func DropEncoded(p *Publish) { p.encoded, p.canonical = nil, nil }
