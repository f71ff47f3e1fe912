package salesforce

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt/value"
)

const userInfoPath = "services/oauth2/userinfo"

// identity is the connection's user and org.
type identity struct {
	UserID string `json:"user_id"`
	OrgID  string `json:"organization_id"`
	Zone   string `json:"zoneinfo"`
}

func (c *connection) identity(ctx context.Context) (identity, error) {
	return c.self.Get(ctx, func(ctx context.Context) (id identity, err error) {
		const op = "identify the user"
		if err := c.Get(ctx, op, userInfoPath, nil, &id); err != nil {
			return id, err
		}
		if !isID(id.UserID, userPrefix) {
			return id, c.Missing(op, "user_id")
		}
		return id, nil
	})
}

// Tenant implements connectors.TenantReader. A refreshed sandbox is another org.
func (c *connection) Tenant(ctx context.Context) (connectors.Tenant, error) {
	var id identity
	err := c.Get(ctx, "identify the org", userInfoPath, nil, &id)
	return connectors.Tenant{ID: id.OrgID}, err
}

// user is a row of the object User.
type user struct {
	connectors.Actor
	staff bool // not a customer, a partner or a guest of a site
}

// externalUserTypes are the values of User.UserType for the customers, partners and guests of a site.
// https://developer.salesforce.com/docs/atlas.en-us.object_reference.meta/object_reference/sforce_api_objects_user.htm
var externalUserTypes = []string{"CspLitePortal", "CustomerSuccess", "PowerCustomerSuccess", "PowerPartner", "Guest"}

// requesterColumns returns the columns that requesterOf needs. Only a case has them.
func (m *metadata) requesterColumns() []string {
	if m.Name != "Case" {
		return nil
	}
	columns := m.existing("SuppliedName", "SuppliedEmail")
	if m.columns["ContactId"] != nil {
		columns = append(columns, "ContactId", "Contact.Name")
	}
	return append(columns, m.existing("ContactEmail")...)
}

// requesterOf returns the contact of a case, or else the sender of the web form or the e-mail that opened it. A contact
// who signs in to a site writes as a user, who has another id and the same address.
func (m *metadata) requesterOf(r row) connectors.Actor {
	p := connectors.Person{Email: r.text("SuppliedEmail"), Name: r.text("SuppliedName")}
	if contact := r.parent("Contact"); contact != nil {
		p = connectors.Person{ID: r.text("ContactId"), Email: r.text("ContactEmail"), Name: contact.text(nameColumn)}
	}
	if m.Name != "Case" || p == (connectors.Person{}) {
		return connectors.Actor{}
	}
	p.Email = strings.ToLower(p.Email)
	return connectors.Actor{Person: p, Customer: true}
}

// directory holds the users that some records refer to, by id.
type directory map[string]user

var errNotCached = errors.New("not cached")

// loadUsers looks up the users among ids. It keeps the id of one whom the account cannot see.
func (c *connection) loadUsers(ctx context.Context, ids []string) (directory, error) {
	self, err := c.identity(ctx)
	if err != nil {
		return nil, err
	}
	users := directory{}
	var missing []string
	for _, id := range ids {
		if _, seen := users[id]; seen || !isID(id, userPrefix) {
			continue
		}
		users[id], err = c.users.Get(ctx, id, func(context.Context) (user, error) { return user{}, errNotCached })
		if err != nil {
			missing = append(missing, id)
		}
	}
	for chunk := range slices.Chunk(missing, batchSize) {
		rows, err := c.queryRows(ctx, "read users", selectFrom([]string{"Id", "Name", "Email", "UserType"}, "User", idIn(chunk)))
		if err != nil {
			return nil, err
		}
		byID := map[string]row{}
		for _, r := range rows {
			byID[r.id()] = r
		}
		for _, id := range chunk {
			r := byID[id]
			users[id] = user{staff: r.text("UserType") == "Standard", Actor: connectors.Actor{
				Person: connectors.Person{ID: id, Email: strings.ToLower(r.text("Email")), Name: r.text("Name")},
				Self:   id == self.UserID, Automation: r.text("UserType") == "AutomatedProcess",
				Customer: slices.Contains(externalUserTypes, r.text("UserType")),
			}}
			c.users.Put(id, users[id])
		}
	}
	return users, nil
}

// isOwner reports whether f is the owner, who cannot be empty. A queue or the connection's own user
// reads as null there.
func (f *field) isOwner() bool { return f.column.Name == "OwnerId" }

// person converts the id in a person field, and adds the person to rec.People.
func (d directory) person(rec *connectors.Record, f *field, id value.Value) value.Value {
	user, ok := d[id.AsText()]
	if !ok || user.Self && f.isOwner() {
		return value.Null()
	}
	rec.SetPerson(user.Ref(), user.Person)
	return value.Text(user.Ref())
}

// personID converts the value of a person field to an id.
func (o *object) personID(ctx context.Context, f *field, v value.Value) (value.Value, error) {
	if v.IsNull() && f.isOwner() {
		self, err := o.identity(ctx)
		return value.Text(cmp.Or(o.scope.Queue, self.UserID)), err
	}
	if v.Kind() != value.KindText || isID(v.AsText(), userPrefix) {
		return v, nil
	}
	address := strings.ToLower(v.AsText())
	id, err := o.userIDs.Get(ctx, address, func(ctx context.Context) (string, error) {
		const op = "find a user"
		// Customers and partners have users too, often with the address of an employee who tests a site.
		soql := selectFrom([]string{"Id"}, "User", "Email = "+quote(address), "IsActive = true", "UserType = 'Standard'")
		switch rows, err := o.queryRows(ctx, op, soql); {
		case err != nil:
			return "", err
		case len(rows) == 0:
			return "", o.Rejected(op, "", "no active user has this e-mail address")
		case len(rows) > 1:
			return "", o.Rejected(op, "", "several users have this e-mail address; map the person to a user id")
		default:
			return rows[0].id(), nil
		}
	})
	return value.Text(id), withField(err, f.Name)
}

// withField returns a ClassInvalid error with the given field, and other errors unchanged.
func withField(err error, name string) error {
	if !httpx.IsInvalid(err) {
		return err
	}
	return httpx.Amend(err, func(e *connectors.Error) { e.Field = name })
}
