// Package rules holds the decisions of field sync as pure functions.
//
// Each rule is a struct of facts with a Decide method that returns an action. Package fields
// gathers the facts from the store and the record, and performs the action. The first case of a
// rule that applies wins, and the table in its test is its specification.
//
//	            scalars and set elements         counters
//	capture     Change, Echo                     CounterChange
//	plan        Pending, then Write              Pending, then Write
//	confirm     ReadBack                         CounterReadBack
//	initial     InitialScalar, InitialElement    InitialCounter
package rules
