package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"testing"
)

// recordPair is a demo of recordScenario.
type recordPair struct{ *Demo }

func openRecordPair(ctx context.Context, cfg Config, names [2]string) (*recordPair, error) {
	d, err := recordScenario.open(ctx, cfg, names)
	return &recordPair{d}, err
}

// check edits records as a user on both sides. After each step it waits until both systems show
// exactly the expected records. It runs the steps whose record types both systems have. The
// recordPair must be running, and must not be used otherwise.
func (p *recordPair) check(t *testing.T) {
	t.Helper()
	steps := []step[*recordPair]{{"initial sync", (*recordPair).initialSync}, {"create", (*recordPair).createRecords}}
	for _, s := range []struct {
		typ string
		step[*recordPair]
	}{
		{typeContact, step[*recordPair]{"concurrent edits", editPeople(typeContact)}},
		{typeContact, step[*recordPair]{"consent", (*recordPair).raceConsent}},
		{typeContact, step[*recordPair]{"leads", (*recordPair).createLeads}},
		{typeMembership, step[*recordPair]{"campaigns", (*recordPair).createCampaigns}},
		{typeCustomer, step[*recordPair]{"concurrent edits", editPeople(typeCustomer)}},
		{typeVariant, step[*recordPair]{"prices", (*recordPair).changePrices}},
		{typeStock, step[*recordPair]{"stock", (*recordPair).changeStock}},
		{typeOrder, step[*recordPair]{"orders", (*recordPair).placeOrders}},
	} {
		if p.syncs(s.typ) && (s.name != "consent" || p.syncsField(s.typ, "consent")) {
			steps = append(steps, s.step)
		}
	}
	runSteps(t, p, append(steps, step[*recordPair]{"idle", func(p *recordPair, ctx context.Context) (string, error) {
		return checkQuiet(ctx, p.sides, p.converge)
	}}))
}

// converge waits until both systems show the expected records and the agents are idle.
func (p *recordPair) converge(ctx context.Context) error {
	return await(ctx, func() error {
		if err := errors.Join(p.compare(), p.checkNoHolds(ctx)); err != nil {
			return err
		}
		return p.checkIdle(ctx)
	})
}

// convergeAfter returns the errors of a user's edits, or else the result of converge.
func (p *recordPair) convergeAfter(ctx context.Context, edits ...error) error {
	if err := errors.Join(edits...); err != nil {
		return err
	}
	return p.converge(ctx)
}

func (p *recordPair) initialSync(ctx context.Context) (string, error) {
	synced := slices.DeleteFunc(slices.Clone(p.records), func(r *userRecord) bool { return !p.syncs(r.typ) })
	return fmt.Sprintf("%d existing records are on both sides, with their references", len(synced)), p.converge(ctx)
}

func (p *recordPair) createRecords(ctx context.Context) (string, error) {
	return "new records of each side have one copy on the other", p.convergeAfter(ctx,
		p.createPerson(0, "Alan", "Türing", "Bletchley & Co"), p.createPerson(1, "Joan", "Clarke", "Hut 8"),
		p.createProduct(0, "Pen", "0.10 USD", 100), p.createProduct(1, "Bag", "1234.56 USD", 7))
}

func editPeople(typ string) func(*recordPair, context.Context) (string, error) {
	return func(p *recordPair, ctx context.Context) (string, error) {
		// Mailchimp changes only the address of a subscriber. Salesforce cannot show that consent.
		for _, email := range []string{"alan@example.com", "joan@example.com"} {
			if r := p.lookup(typ, email); typ == typeContact {
				if err := p.editBoth(r, [2]fieldMap{{"consent": "subscribed"}, {"consent": "subscribed"}}); err != nil {
					return "", err
				}
				delete(r.fields, "consent")
			}
		}
		return "both sides edited a person at once, and a changed e-mail address stayed the same person", p.convergeAfter(ctx,
			p.editBoth(p.lookup(typ, "alan@example.com"), [2]fieldMap{{"first_name": "Alan M."}, {"email": "turing@example.com"}}),
			p.editBoth(p.lookup(typ, "joan@example.com"), [2]fieldMap{{"email": "murray@example.com"}, {"last_name": "Murray"}}))
	}
}

func (p *recordPair) raceConsent(ctx context.Context) (string, error) {
	for side, email := range []string{"ada@example.com", "grace@example.com"} {
		r, edits := p.lookup(typeContact, email), [2]fieldMap{}
		edits[side], edits[1-side] = fieldMap{"consent": "unsubscribed"}, fieldMap{"consent": "subscribed"}
		if err := p.editBoth(r, edits); err != nil {
			return "", err
		}
		r.fields["consent"] = "unsubscribed"
	}
	return "an unsubscribe on either side beat a concurrent subscribe on the other", p.converge(ctx)
}

func (p *recordPair) createLeads(ctx context.Context) (string, error) {
	return "a lead of each side is one person on the other", p.convergeAfter(ctx,
		p.create(0, typeContact, fieldMap{"email": "kay@example.com", "last_name": "McNulty", "company_name": "ENIAC"}),
		p.create(1, typeContact, fieldMap{"email": "jean@example.com", "last_name": "Bartik", "company_name": "UNIVAC"}))
}

func (p *recordPair) createCampaigns(ctx context.Context) (string, error) {
	var errs []error
	for side, email := range []string{"turing@example.com", "murray@example.com"} {
		name := "Campaign of " + string(sites[side])
		errs = append(errs, p.create(side, typeCampaign, fieldMap{"name": name}),
			p.create(side, typeMembership, fieldMap{"campaign": name, "contact": email, "status": "sent"}))
	}
	return "a campaign arrived with its member", p.convergeAfter(ctx, errs...)
}

func (p *recordPair) changePrices(ctx context.Context) (string, error) {
	return "a price changed on one side and the title on the other, and both edits survived", p.convergeAfter(ctx,
		p.editBoth(p.lookup(typeVariant, "MUG"), [2]fieldMap{{"price": "13.37 USD"}, {"title": "Red mug"}}),
		p.editBoth(p.lookup(typeVariant, "CAP"), [2]fieldMap{{"title": "Red cap"}, {"price": "20.07 USD"}}))
}

func (p *recordPair) changeStock(ctx context.Context) (string, error) {
	r := p.lookup(typeStock, "MUG")
	err := p.editBoth(r, [2]fieldMap{{"available": "37"}, {"available": "45"}})
	r.fields["available"] = "42"
	return "from 40, one side subtracted 3 while the other added 5, and both have 42", p.convergeAfter(ctx, err)
}

func (p *recordPair) placeOrders(ctx context.Context) (string, error) {
	for side, first := range []string{"Edsger", "Barbara"} {
		err := p.createPerson(side, first, "Buyer", "")
		if err != nil {
			return "", err
		}
		err = p.create(side, typeOrder, fieldMap{
			"note": "Ordered at " + string(sites[side]), "customer": p.records[len(p.records)-1].id(), "payment": "paid", "status": "open",
			"lines": "sku=MUG, product=MUG, quantity=2, price=13.37 USD; sku=BAG, product=BAG, quantity=1, price=1234.56 USD",
		})
		if err != nil {
			return "", err
		}
		for sku, sold := range map[string]int{"MUG": 2, "BAG": 1} {
			stock := p.lookup(typeStock, sku).fields
			n, _ := strconv.Atoi(stock["available"]) // the check wrote it
			stock["available"] = strconv.Itoa(n - sold)
		}
	}
	return "an order of each side arrived with its new customer and its lines, and lowered the stock once", p.converge(ctx)
}
