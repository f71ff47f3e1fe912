// Package multisite holds the test that joins the simulators of all ticket systems in
// one pact. People work in every system while API calls fail and agents restart. The
// test then compares each system, without using a connector, with what they entered.
package multisite
