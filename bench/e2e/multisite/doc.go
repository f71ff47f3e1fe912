// Package multisite contains the test that joins the simulators of all ticket systems in one pact.
// Users edit tickets in every system while API calls fail and agents restart. The test then
// compares each system, without using a connector, with the users' input.
package multisite
