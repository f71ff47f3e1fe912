package sheet

import "bytes"

// Splice returns current with the bytes that a program has appended to an earlier version of the file. before is that
// version, and appended may begin or end within a line. It reports false if the two versions have different first lines,
// so that the rows of one may not fit the columns of the other.
func Splice(current, before, appended []byte, d Dialect) ([]byte, bool) {
	if bytes.Equal(current, before) {
		return concat(current, appended), true
	}
	d.Charset = d.Charset.Recognize(before)
	d.LineEnding = d.lineEndingOf(before)
	newline, _ := d.Charset.encode(d.newline()) // every Charset has both
	cr, _ := d.Charset.encode("\r")
	first := before[:lineLength(before, newline)]
	if !d.NoHeader && !bytes.HasPrefix(current, bytes.TrimSuffix(bytes.TrimSuffix(first, newline), cr)) {
		return nil, false
	}
	unfinished := lastLine(before, newline)
	switch {
	case bytes.Equal(unfinished, lastLine(current, newline)):
		return concat(current, appended), true
	case bytes.HasPrefix(appended, newline) || bytes.HasPrefix(appended, cr):
		unfinished = nil // it was a whole row
	}
	if len(lastLine(current, newline)) == 0 {
		newline = nil
	}
	return concat(current, newline, unfinished, appended), true
}

func concat(parts ...[]byte) []byte { return bytes.Join(parts, nil) }

// lastLine returns the bytes after the last newline.
func lastLine(raw, newline []byte) []byte {
	for {
		n := lineLength(raw, newline)
		if !bytes.HasSuffix(raw[:n], newline) {
			return raw
		}
		raw = raw[n:]
	}
}
