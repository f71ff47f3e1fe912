package simkit

import (
	"cmp"
	"hash/crc32"
	"hash/fnv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Example names the company whose people are the same in all documentation and unit tests: alice, bob,
// carol, dave, erin and frank at example.com, and their customer grace@example.net.
const Example = "example"

// Person is somebody who has an account in a simulated system.
type Person struct {
	// Login has only lower-case letters.
	Login, Name, Email string
	// Hidden means that the API does not show the address, if the vendor lets a person choose that.
	Hidden bool
	// Inactive means that the person has left the company, and can neither sign in nor be chosen in a form.
	Inactive bool
}

// Contractor has an account with the same address at every company. Nobody else has.
var Contractor = Person{Login: "bob", Name: "Bob Baker", Email: "bob@example.com"}

// People are the people of one company. The account of Definition.SyncAuth is not among them.
type People struct {
	// Staff has six people: the user of the Tracker and of Definition.UserAuth, who is an administrator;
	// the Contractor; one who is Hidden; one who is Inactive; an ordinary one; and another who is Hidden.
	Staff []Person
	// Customer raises the tickets of a help desk, and has no license to work on them.
	Customer Person
}

// User returns the person who uses the Tracker.
func (p People) User() Person { return p.Staff[0] }

// Active returns the staff who are not Inactive.
func (p People) Active() []Person {
	return lists.Filter(p.Staff, func(person Person) bool { return !person.Inactive })
}

// Logins returns the logins of the Active staff.
func (p People) Logins() []string {
	return Map(p.Active(), func(person Person) string { return person.Login })
}

// Emails returns the addresses of the Active staff.
func (p People) Emails() []string {
	return Map(p.Active(), func(person Person) string { return person.Email })
}

var (
	firstNames = strings.Fields(`Aisha Anton Beatriz Chidi Dana Diego Elif Emil Farah Goran Hana Hugo Imani Ivan Jonas Julia Kenji Lena
		Luca Maya Mateo Nadia Nils Olga Omar Paula Priya Quinn Ravi Rosa Sanna Sergio Tariq Tess Uma Victor Wanda Xavier Yuki Yusuf Zoe`)
	lastNames = strings.Fields(`Abbott Alvarez Bianchi Brandt Costa Dubois Eriksen Farrell Gupta Haddad Ito Jansen Kaplan Kowalski Larsen
		Lindqvist Mensah Moreau Nakamura Novak Okafor Ortiz Patel Petrov Quiroga Rahman Romano Sato Silva Tanaka Torres Ueda Varga Weber Xu Yilmaz Zhang`)
)

// PeopleOf returns the people of a company, whose name must be a label of a domain name. They depend only
// on that name. Except at [Example], their addresses end in COMPANY.example.
func PeopleOf(company string) People {
	people := []Person{}
	if company == Example {
		for name := range strings.SplitSeq("Alice Archer,Carol Chen,Dave Diaz,Erin Evans,Frank Fischer,Grace Gordon", ",") {
			login, _, _ := strings.Cut(strings.ToLower(name), " ")
			people = append(people, Person{Login: login, Name: name, Email: login + "@example.com"})
		}
		people[5].Email = "grace@example.net"
	} else {
		hash := fnv.New32a()
		hash.Write([]byte(company))
		start := int(hash.Sum32() >> 8)
		for i := range 6 {
			first, last := firstNames[(start+7*i)%len(firstNames)], lastNames[(start+11*i)%len(lastNames)]
			domain := company + ".example"
			if i == 5 {
				domain = "customer-of-" + domain
			}
			people = append(people, Person{
				Login: strings.ToLower(first + last), Name: first + " " + last, Email: strings.ToLower(first+"."+last) + "@" + domain,
			})
		}
	}
	people[1].Hidden, people[2].Inactive, people[4].Hidden = true, true, true
	return People{Staff: append([]Person{people[0], Contractor}, people[1:5]...), Customer: people[5]}
}

// People returns the people of the company that owns the simulated account.
func (s *Server) People() People { return s.people }

// Portal is a Tracker whose tickets have a customer.
type Portal interface {
	// CommentAsCustomer adds a public comment in plain text as People.Customer. The vendor's rules may
	// then resume or reopen the ticket.
	CommentAsCustomer(key connectors.Key, text string) error
}

// job is a scheduled job of the vendor.
type job struct {
	period time.Duration
	due    time.Time
	run    func()
}

// Schedule registers a job that the vendor runs periodically, unless NoRules is set. A job that is due
// by Config.Now runs once, under the lock, before the next request or Use. Definition.New calls it.
func (s *Server) Schedule(period time.Duration, run func()) {
	if !s.NoRules {
		s.jobs = append(s.jobs, &job{period, s.Now().Add(period), run})
	}
}

func (s *Server) runJobs() {
	for _, j := range s.jobs {
		if now := s.Now(); !now.Before(j.due) {
			j.due = now.Add(j.period)
			j.run()
		}
	}
}

// Tenant returns the name of the company that owns the account, and a number from which a simulator derives the account's ID. The
// number is 0 for the default company.
func (s *Server) Tenant() (number int, name string) {
	name = cmp.Or(s.Company, s.Definition.Company, Example)
	if name != cmp.Or(s.Definition.Company, Example) {
		number = 1 + int(crc32.ChecksumIEEE([]byte(name))%1_000_000)
	}
	return number, name
}
