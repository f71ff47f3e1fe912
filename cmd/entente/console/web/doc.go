// Package web is the kit from which the console's pages are built: routes, the layout, forms and
// static files. It calls neither agents nor hubs.
//
// A section of the console registers its handlers with a [Site]:
//
//	//go:embed *.html
//	var files embed.FS
//
//	func Register(site *web.Site, api *admin.API) {
//		p := &pages{api: api, views: site.Parse(files, nil)}
//		site.Handle("GET /pets", p.list)
//		site.Handle("POST /pets", p.add)
//	}
//
//	func (p *pages) list(r *web.Request) (web.Response, error) {
//		pets, err := p.api.Pets(r.Ctx)
//		if err != nil {
//			return nil, err // shown as an error page
//		}
//		return p.views.Page("list.html", "Pets", pets).Live(), nil
//	}
//
//	func (p *pages) add(r *web.Request) (web.Response, error) {
//		if name := r.Required("name"); r.Valid() {
//			r.SetError(p.api.AddPet(r.Ctx, name))
//		}
//		if !r.Valid() {
//			return p.views.Page("add.html", "Add a pet", nil).WithForm(r.Form), nil
//		}
//		return web.Redirect("/pets", "Added the pet."), nil
//	}
//
// Within cmd/entente, it may import display.
//
// # Templates
//
// A template is the content of the page's main element, and its dot is the handler's data:
//
//	<header class="page-head"><div><h1>{{title}}</h1><p>What this page is for.</p></div></header>
//	{{if admin}}
//	<form method="post" action="/pets" class="card stack" novalidate>
//	  {{formError}}
//	  {{field "name" "Name" "required" true "help" "As on the collar."}}
//	  <div class="actions"><button class="primary">Add pet</button></div>
//	</form>
//	{{end}}
//
// All templates have these functions:
//
//	title                 the page's title
//	admin                 whether the user may make changes
//	names                 the names to show for IDs: names.System .System, names.Sync .Pact; see [Names]
//	query NAME            a parameter of the page's URL
//	withQuery K V ...     the page's URL with parameters replaced; an empty value removes one
//	url PATH K V ...      a URL with parameters; see [URL]
//	segment TEXT          text escaped as one segment of a path
//	field NAME LABEL K V  a labeled control with the submitted value and its error; see [Field]
//	field FIELD           the same for a Field built in Go
//	options V ...         a list of options: "value" or "value=Label"
//	form                  the submitted *Form, for controls without field: (form).Get "name"
//	formError             the summary of the form's errors
//	pager TOKEN           links to the first and next page; they set the parameter "page"
//	steps N ["invited"]   the wizard's steps, or those of a partner, with step N (from 1) as the current one
//	icon NAME             a symbol of static/vendor/icons.svg
//	tile CONNECTOR NAME   the product's logo, or letters of NAME; may be followed by "small" or "large"
//	badge TONE TEXT       a status with an icon; see [Tone]
//	notice TONE TEXT      a message in a box
//	externalLink URL TEXT a link in a new tab, or only the text unless the URL is http or https
//	ago T, at T           a time.Time or Timestamp: "9 min ago" or "Dec 22", or date, time and zone
//	duration D            a time.Duration or Duration: "5 minutes"
//	number N, bytes N     "12,345", "1.2 MB"
//	count N NOUN [PLURAL] "1 record", "1,200 records"
//	join LIST, dict K V   a list with commas; a map for a nested template
//
// The file static/console.css lists the components, and static/console.js the data attributes
// for confirmations, dialogs and copying. htmx is loaded with idiomorph (hx-swap="morph"); the
// attributes that evaluate code are disabled.
//
// # Security
//
// Every response has a strict content security policy. Cross-origin requests with side effects are
// refused, so forms need no token. Characters that change the direction of text are shown as their
// code points, except in the values of form controls, which must survive a round trip.
package web
