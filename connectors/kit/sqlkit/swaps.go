package sqlkit

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// The writes of a batch come in no particular order, so one may need a unique value or a row that a later one
// frees or inserts. Updates that exchange unique values work in no order: one row of each cycle is first parked
// at a temporary value, in the same transaction.

// maxRounds limits how often the blocked writes of a batch are repeated. The agent repeats the rest. A round that deletes a row does not
// count, because a tree of rows takes a round for each level.
const maxRounds = 3

// isBlocked reports whether another write may remove the cause of err.
func isBlocked(err error) bool {
	e, ok := errors.AsType[*connectors.Error](err)
	return ok && (e.Taken || e.ForeignKey)
}

// unblock repeats the writes that failed because of other writes of the batch.
func (b *writer[L]) unblock(ctx context.Context, ws []connectors.Write, results []connectors.WriteResult) {
	for round, before := 0, len(ws); round < maxRounds && len(ws) > 1; round++ {
		b.swap(ctx, ws, results)
		var blocked []int
		var again []connectors.Write
		for i, r := range slices.Backward(results) { // the order that failed may be the reverse of the right one
			if isBlocked(r.Err) {
				blocked, again = append(blocked, i), append(again, ws[i])
			}
		}
		if len(blocked) == 0 || len(blocked) == before {
			return
		}
		outcomes := make([]connectors.WriteResult, len(again))
		b.apply(ctx, again, outcomes)
		deleted := false
		for n, i := range blocked {
			results[i], deleted = outcomes[n], deleted || outcomes[n].Deleted != nil
		}
		if deleted {
			round--
		}
		before = len(blocked)
	}
}

// uniqueValue is a value in a unique index.
type uniqueValue struct {
	columns string // as JoinKey returns them
	text    string // approximates a collation that ignores case and trailing spaces
}

// move is the effect of an update on the unique indexes.
type move struct{ frees, takes []uniqueValue }

// exchange is a set of moves, by their index, that depend on each other.
type exchange struct {
	// order has each move after those that free its values, except for the values in parked.
	order []int
	// parked has the values that moves must give up before any move is made.
	parked map[int][]uniqueValue
}

// planExchanges groups the moves that take values from each other. It leaves out all other moves.
func planExchanges(moves []move) []*exchange {
	holder, neighbors := map[uniqueValue]int{}, make([][]int, len(moves))
	for i, m := range moves {
		for _, v := range m.frees {
			holder[v] = i
		}
	}
	for i, m := range moves {
		for _, v := range m.takes {
			if j, ok := holder[v]; ok && j != i {
				neighbors[i], neighbors[j] = append(neighbors[i], j), append(neighbors[j], i)
			}
		}
	}
	var all []*exchange
	started, done := make([]bool, len(moves)), make([]bool, len(moves))
	var visit func(e *exchange, i int)
	visit = func(e *exchange, i int) {
		started[i] = true
		for _, v := range moves[i].takes {
			switch j, ok := holder[v]; {
			case !ok || j == i || done[j]:
			case started[j]:
				e.parked[j] = append(e.parked[j], v)
			default:
				visit(e, j)
			}
		}
		done[i], e.order = true, append(e.order, i)
	}
	for i := range moves {
		if done[i] || neighbors[i] == nil {
			continue
		}
		e := &exchange{parked: map[int][]uniqueValue{}}
		visit(e, i)
		for n := 0; n < len(e.order); n++ { // e.order grows
			for _, j := range neighbors[e.order[n]] {
				if !done[j] {
					visit(e, j)
				}
			}
		}
		all = append(all, e)
	}
	return all
}

// moveOf returns the move of an update to the row current. blamed is the field that its error names, if any.
func (l *Layout) moveOf(w connectors.Write, current *connectors.Record, blamed string) (m move) {
	var indexes [][]string
	for _, index := range l.Unique {
		indexes = append(indexes, index.Columns)
	}
	// Unique lacks the indexes with an expression or a condition.
	for _, name := range lists.SortedKeys(w.Fields) {
		if (blamed == "" || blamed == name) && !slices.ContainsFunc(l.Unique, func(index Index) bool { return slices.Contains(index.Columns, name) }) {
			indexes = append(indexes, []string{name})
		}
	}
	after := maps.Clone(current.Fields)
	maps.Copy(after, w.Fields)
	for _, columns := range indexes {
		old, hasOld := l.uniqueValue(columns, current.Fields)
		next, hasNext := l.uniqueValue(columns, after)
		if hasOld && old != next {
			m.frees = append(m.frees, old)
		}
		if hasNext && old != next {
			m.takes = append(m.takes, next)
		}
	}
	return m
}

// uniqueValue reports false if one of the columns is NULL or cannot be written.
func (l *Layout) uniqueValue(columns []string, fields map[string]value.Value) (uniqueValue, bool) {
	var parts []string
	for _, name := range columns {
		a, err := l.assign(name, fields[name])
		if err != nil || a.Text == nil {
			return uniqueValue{}, false
		}
		parts = append(parts, strings.ToLower(strings.TrimRight(string(a.Text), " ")))
	}
	return uniqueValue{string(connectors.JoinKey(columns)), string(connectors.JoinKey(parts))}, true
}

// swap applies the updates that failed because they take unique values from each other.
func (b *writer[L]) swap(ctx context.Context, ws []connectors.Write, results []connectors.WriteResult) {
	var keys []connectors.Key
	for i, w := range ws {
		if w.Kind == connectors.WriteUpdate && isBlocked(results[i].Err) && b.exec.Classify(results[i].Err).Err.Taken {
			keys = append(keys, w.Key)
		}
	}
	if len(keys) < 2 {
		return
	}
	current, err := b.readKeys(ctx, keys, connectors.Selection{})
	if err != nil {
		return // the writes keep their errors
	}
	l, moves := b.Layouts.Peek().Base(), make([]move, len(ws))
	for i, w := range ws {
		if r := current[w.Key]; r != nil && checkRevision(&w, r) == nil {
			moves[i] = l.moveOf(w, r, b.exec.Classify(results[i].Err).Err.Field)
		}
	}
	for _, e := range planExchanges(moves) {
		for try := range temporaryValues {
			if !b.exchange(ctx, l.exchangeWrites(e, ws, current, try), e, results) {
				break
			}
		}
	}
}

// exchangeWrites returns the writes that park rows at their try'th temporary values, followed by e's own.
func (l *Layout) exchangeWrites(e *exchange, ws []connectors.Write, current Records, try int) []connectors.Write {
	var parks, moves []connectors.Write
	for _, i := range e.order {
		w := ws[i]
		park := connectors.Write{Kind: connectors.WriteUpdate, Key: w.Key, IfRevision: w.IfRevision, Select: NoFields(), Fields: map[string]value.Value{}}
		for _, v := range e.parked[i] {
			columns, _ := SplitKey(connectors.Key(v.columns), 0)
			// Any column that the update sets frees the value. A foreign key would reject most temporary values.
			var best *Column
			for _, name := range columns {
				if _, set := w.Fields[name]; set && (best == nil || best.References != "") {
					best = l.ByName[name]
				}
			}
			park.Fields[best.Name] = best.temporaryValue(current[w.Key].Fields[best.Name], try, len(parks))
		}
		if len(park.Fields) > 0 {
			parks, w.IfRevision = append(parks, park), ""
		}
		moves = append(moves, w)
	}
	return append(parks, moves...)
}

// exchange applies all of ws in order, or none. It reports whether a temporary value was rejected.
func (b *writer[L]) exchange(ctx context.Context, ws []connectors.Write, e *exchange, results []connectors.WriteResult) (badValue bool) {
	outcomes, parks := make([]connectors.WriteResult, len(ws)), len(ws)-len(e.order)
	err := (&writer[L]{Table: b.Table, mode: b.mode, atomic: true}).attempt(ctx, ws, outcomes)
	if r, ok := errors.AsType[*rejected](err); ok {
		return r.index < parks && connectors.ClassOf(r.err) == connectors.ClassInvalid
	}
	for n, i := range e.order {
		if err == nil {
			results[i] = outcomes[parks+n]
		} else if !errors.Is(err, errSplit) { // it may be ambiguous
			results[i].Err = err
		}
	}
	return false
}

// temporaryValues is the number of temporary values that are tried, because the column's range, a check or
// another row may rule out each one.
const temporaryValues = 12

// temporaryValue returns a value for the n'th parked row of a transaction, which has the value current.
func (c *Column) temporaryValue(current value.Value, try, n int) value.Value {
	text, _ := c.Encode(current) // it was read from the column
	numbers := []int{math.MaxInt16 - n, -1 - n, math.MaxInt32 - n, math.MaxInt8 - n, n, 99 - n}
	switch {
	case try == 0 && !c.NotNull:
		return value.Null()
	case len(c.Labels) > 0:
		text = []byte(c.Labels[(try+n)%len(c.Labels)])
	case (c.Kind == Int || c.Kind == Decimal) && try <= len(numbers):
		text = strconv.AppendInt(nil, int64(numbers[try%len(numbers)]), 10)
	case (c.Kind == Text || c.Kind == Padded) && try <= 1:
		runes := []rune("tmp" + strconv.Itoa(n) + string(text))
		text = []byte(string(runes[:min(len(runes), cmp.Or(c.MaxLength, len(runes)))]))
	default:
		text = shiftCharacter(text, try%2 == 0, 1+n+try/2*7)
	}
	return c.Decode(text)
}

// shiftCharacter returns text with its first or last digit or ASCII letter replaced by another of the same class.
// That keeps the shape of a UUID or a code, and often that of a date.
func shiftCharacter(text []byte, first bool, by int) []byte {
	order := slices.Backward(text)
	if first {
		order = slices.All(text)
	}
	for i, b := range order {
		for _, class := range []string{"0123456789", "abcdef", "ghijklmnopqrstuvwxyz", "ABCDEFGHIJKLMNOPQRSTUVWXYZ"} {
			if at := strings.IndexByte(class, b); at >= 0 {
				return slices.Replace(slices.Clone(text), i, i+1, class[(at+by)%len(class)])
			}
		}
	}
	return text
}
