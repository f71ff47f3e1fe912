// Package jobs walks through the console's setup as a user does, in the program that "entente up" starts.
//
// Each job is set up with each system on its card and in each direction, as a first and as a second sync. The user gives only the answers
// that have no default. Then somebody adds a record on each side, and it must arrive where the card has promised, and nowhere else.
// Other tests check that the setup keeps each kind of choice, and that an abandoned setup leaves nothing behind.
//
// Commercial systems are simulators. The tests without a build tag run in "make test". Run all with "make e2e SUITE=jobs".
package jobs
