package pact

import (
	"errors"
	"fmt"
)

// Version 0.2 encoded pacts with the same format byte, but each field had a list of readers after its writers, and the ID of a hub
// could follow the last record type. Members have signed those bytes, so they are read for good.

// ErrRemovedSetting means that a pact of version 0.2 uses a setting that no later version has. The error's text names it.
var ErrRemovedSetting = errors.New("the sync uses a setting that was removed after Entente 0.2")

// hubIDBytes is the length of a hub's ID in hexadecimal.
const hubIDBytes = 32

// DecodeSigned is like [Decode], but also accepts the encoding of version 0.2, and then sets isV02. An error may also wrap
// ErrRemovedSetting.
//
// No document is valid in both encodings: an empty list of readers would shift an empty text into the place of a field's policy,
// which the canonical encoding spells out.
func DecodeSigned(b []byte) (p *Pact, isV02 bool, err error) {
	if p, err = Decode(b); err == nil || len(b) == 0 || b[0] != 1 || len(b) > DocumentBytesMax {
		return p, false, err
	}
	converted, setting, ok := convertV02(b)
	if !ok {
		return nil, false, err
	}
	p, errV02 := Decode(converted)
	switch {
	case errV02 != nil:
		return nil, false, err
	case setting != "":
		return nil, false, fmt.Errorf("%w: %s", ErrRemovedSetting, setting)
	}
	return p, true, nil
}

// convertV02 cuts the readers and the hub out of a document. setting names one of the two that was not empty, or is "".
func convertV02(b []byte) (converted []byte, setting string, ok bool) {
	d, copied := decoder{rest: b[1:]}, 0
	d.afterWriters = func() {
		converted = append(converted, b[copied:len(b)-len(d.rest)]...)
		if len(readStrings[string](&d)) > 0 {
			setting = "readers"
		}
		copied = len(b) - len(d.rest)
	}
	d.pact()
	converted = append(converted, b[copied:len(b)-len(d.rest)]...)
	if len(d.rest) == 1+hubIDBytes && d.rest[0] == hubIDBytes {
		d.rest, setting = nil, "hub"
	}
	return converted, setting, !d.failed && len(d.rest) == 0
}
