package demo

// oneWayScenario posts the tickets of Acme's simulator to a write-only simulator, such as Slack, at Globex.
var oneWayScenario = scenario{(*Demo).chooseTicketPact, (*Demo).seedOneWay}

// oneWayTickets are the tickets that oneWayScenario starts with.
var oneWayTickets = []seedTicket{
	{0, fieldMap{"title": "Export times out for large accounts"}, "It fails above 50,000 rows."},
	{0, fieldMap{"title": "Add a dark theme"}, ""},
}

func (h *Demo) seedOneWay() error {
	h.Gap, h.sides[1].ReadOnly = nil, true
	h.Hints = []string{
		"Create a ticket at Acme. Globex's channel lists its message.",
		"Edit the ticket, or add a comment. Open the message to see the replies in its thread.",
	}
	return h.createTickets(oneWayTickets)
}
