// Package handover tells when another sync tool has stopped, from the comments, worklogs and files that it has copied. Entente syncs the
// entries from that time on, so that a switch neither loses nor doubles any.
//
// All times are Unix milliseconds on one clock. The package is pure, and imports nothing within agent.
package handover

import (
	"slices"
	"strings"
	"time"
	"unicode"
)

const (
	// maxLag is how long a working tool may take to copy an entry. It has left out an older entry on purpose.
	maxLag = 15 * time.Minute
	// maxSkew is how much earlier than its original a copy may seem to be.
	maxSkew = time.Minute
	// minDistinctBytes is the length from which a text is not part of another text by chance.
	minDistinctBytes = 20
)

// Entry is a comment, a worklog or a file.
type Entry struct {
	AtMillis int64
	// ID identifies a comment among those of its record. Comment is the ID of the comment that a file came with, or "".
	ID, Comment string
	// Text is that of a comment or a worklog, and Seconds the time of a worklog.
	Text    string
	Seconds int64
	// File is the name of a file, and "" for any other entry.
	File  string
	Bytes int64
}

// Tool collects the evidence about the other tool. NowMillis must be set.
type Tool struct {
	NowMillis int64
	// lastCopyMillis is when the tool is last known to have worked, or 0.
	lastCopyMillis int64
}

// NoteCopy records that the tool has made a copy at a time, such as the younger record of a pair.
func (t *Tool) NoteCopy(atMillis int64) {
	t.lastCopyMillis = max(t.lastCopyMillis, min(atMillis, t.NowMillis))
}

// FinishedMillis returns the time up to which the tool has handled the entries of all pairs. It is at least 1, and only grows.
func (t *Tool) FinishedMillis() int64 { return max(1, t.lastCopyMillis-maxLag.Milliseconds()) }

// Compare returns the time up to which the tool has handled the entries of one pair, or 0 if it has copied none. That time lies
// halfway between the last copy and the next entry, because the clocks of the systems are known only roughly.
func (t *Tool) Compare(ours, theirs []Entry) int64 {
	var last int64
	sides := [2][]Entry{ours, theirs}
	for i, side := range sides {
		others := wordsOfAll(sides[1-i])
		for _, e := range wordsOfAll(side) {
			if slices.ContainsFunc(others, e.isCopyOf) {
				last = max(last, e.AtMillis, commentTime(side, e.Comment))
			}
		}
	}
	if last == 0 {
		return 0
	}
	t.NoteCopy(last)
	next := max(t.NowMillis, last+1)
	for _, e := range slices.Concat(ours, theirs) {
		if e.AtMillis > last {
			next = min(next, e.AtMillis)
		}
	}
	return last + (next-last+1)/2
}

// commentTime returns the time of the comment with an ID, or 0.
func commentTime(entries []Entry, id string) int64 {
	if i := slices.IndexFunc(entries, func(e Entry) bool { return id != "" && e.ID == id && e.File == "" }); i >= 0 {
		return entries[i].AtMillis
	}
	return 0
}

// worded is an entry whose text is reduced to words, because a copy has another markup.
type worded struct {
	Entry
	// words has all words, and lines those of each line. Each word has a space before it.
	words string
	lines []string
}

func wordsOfAll(entries []Entry) []worded {
	all := make([]worded, len(entries))
	for i, e := range entries {
		all[i].Entry = e
		for line := range strings.Lines(strings.ToLower(e.Text)) {
			if words := strings.FieldsFunc(line, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }); len(words) > 0 {
				all[i].lines = append(all[i].lines, " "+strings.Join(words, " "))
			}
		}
		all[i].words = strings.Join(all[i].lines, "")
	}
	return all
}

// isCopyOf reports whether a tool may have made e from original. A tool may add a line or a prefix, such as the author's name.
func (e worded) isCopyOf(original worded) bool {
	switch {
	case e.AtMillis < original.AtMillis-maxSkew.Milliseconds():
		return false
	case e.File != "" || original.File != "":
		return e.File == original.File && e.Bytes == original.Bytes
	case e.Seconds != 0 || original.Seconds != 0:
		return false // the time of a worklog is that of the work, and says nothing about the tool
	case len(original.words) >= minDistinctBytes:
		return strings.Contains(e.words+" ", original.words+" ")
	}
	return original.words != "" && slices.ContainsFunc(e.lines, func(line string) bool { return strings.HasSuffix(line, original.words) })
}
