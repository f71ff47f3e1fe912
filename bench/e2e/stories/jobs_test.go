package stories

// This file has the script of each job. An action waits for the agents only if its ticket has changed since they were
// last idle, so a script that alternates between its tickets runs faster.

func (s *story) escalateToDevelopers(desk, team *site) {
	s.begin("Escalating to developers", "Acme's support team works in %s, and its developers in %s. "+
		"Support hands some tickets to the developers, with the template Escalate.", desk.Name, team.Name)
	s.syncOwn("escalate", desk, team)

	s.day("Monday")
	export := s.request(desk, "The CSV export takes ten minutes",
		"Since last week, exporting our orders takes about ten minutes. It used to take a few seconds.")
	reset := s.request(desk, "The password reset e-mail never arrives", "Two of my colleagues have asked for a new password, and neither got the e-mail.")
	invoice := s.request(desk, "Invoices show the wrong VAT rate",
		"Our March invoice has 19% VAT, but we are in Austria and pay 20%. I have attached it.", textFile("invoice-0342.txt"))
	s.escalate(desk, export, "/escalate")
	s.note(desk, reset, "/escalte")

	s.day("Tuesday")
	s.setStatus(team, export, team.Start)
	s.escalate(desk, reset, "/escalate\nOur mail log has no trace of these two e-mails.")
	s.note(desk, invoice, "This is the third customer from Austria this week.\n/escalate")
	s.comment(team, export, "An index is missing:", picture("query-plan.png"))
	s.share(desk, invoice, "escalate", "/escalate")

	s.day("Wednesday")
	s.comment(team, export, "Please try this patch.", textFile("fix.patch"))
	s.delete(team, reset, "taking it for a duplicate") // not the newest issue, whose number Redmine on SQLite would reuse
	s.comment(desk, reset, "Our developers are looking into this. I will write as soon as I know more.")
	s.comment(team, invoice, "The rate comes from the billing address. Which country does that have?")
	s.setStatus(team, export, team.review)
	s.unshare(desk, invoice, "escalate")

	s.day("Thursday")
	s.reply(desk, export, "With the patch, the export takes four seconds. Thank you!")
	s.escalate(desk, reset, "/escalate\nThis is no duplicate. The e-mails still do not arrive.")
	s.comment(team, invoice, "I can reproduce it now, even with an Austrian billing address.")
	s.resolve(team, export, "")
	s.comment(team, reset, "Sorry about that. Their domain was on our bounce list, and I have removed it.")
	s.share(desk, invoice, "escalate", "/escalate")

	s.day("Friday")
	s.comment(desk, export, "The fix is part of today's release, so I am closing this ticket.")
	s.reply(desk, reset, "Both e-mails have arrived now.")
	s.comment(team, invoice, "The next invoice will have the right rate.")
	s.resolve(desk, export, "")

	s.day("The next week")
	s.close(desk, export)
	s.comment(team, export, "Is the export still fast with this month's orders?")
	s.comment(team, export, "I would also like to know how many orders they have.")
	s.end()
}

func (s *story) keepTrackersTheSame(developers, operations *site) {
	s.begin("Keeping two trackers the same", "Acme's developers work in %s, and its operations team in %s. "+
		"Each system gets every ticket of the other, with the template Mirror.", developers.Name, operations.Name)
	s.syncOwn("mirror", developers, operations)

	s.day("Monday")
	login := s.request(operations, "Nobody can sign in to the warehouse app", "Since 7 o'clock, the scanners in hall 2 reject every password.")
	disk := s.open(developers, "The build server is running out of disk space", "Builds fail about once a day, because /var is full.")
	s.assign(developers, login)
	s.comment(developers, disk, "This is the usage over the last month:", picture("disk-usage.png"))

	s.day("Tuesday")
	s.setStatus(developers, login, developers.Start)
	s.note(operations, disk, "We still have two spare disks in the basement. Do not promise them to anybody else.")
	s.comment(developers, login, "The certificate of the login service has expired. Here is the log.", textFile("login-service.log"))
	s.comment(operations, disk, "We will add a second disk on Thursday.")
	s.reply(operations, login, "Hall 3 has the same problem now.")

	s.day("Wednesday")
	s.retitleAtOnce(login, developers, "The certificate of the login service has expired", operations, "Scanners in halls 2 and 3 cannot sign in")
	if developers.Hold != "" {
		s.setStatus(developers, disk, developers.Hold)
	} else {
		s.setStatus(operations, disk, operations.Hold)
	}

	s.day("Thursday")
	s.resolve(operations, login, "We have installed a new certificate, and all scanners work again.")
	s.comment(operations, disk, "The new disk has not been delivered yet.")
	monitor := s.open(developers, "Monitor the expiry of our certificates", "We should get a warning a month before a certificate expires.")
	s.assign(developers, monitor)

	s.day("The next week")
	s.close(operations, login)
	s.comment(developers, login, "When does the new certificate expire?")
	s.end()
}

func (s *story) followUpstream(upstream, team *site) {
	s.begin("Following an upstream project", "Acme uses a library whose issues are in %s. "+
		"Its developers follow some of them in %s, with the template Track.", upstream.Name, team.Name)
	s.syncOwn("track", upstream, team)

	s.day("Monday")
	crash := s.request(upstream, "The parser crashes on an empty file", "Calling Parse with an empty file ends in a panic. I expected an empty result.")
	yaml := s.request(upstream, "Support YAML as an input format", "We keep our settings in YAML, and have to convert them first.")
	s.request(upstream, "Typo in the README", "The second example says \"recieve\".")
	s.share(upstream, crash, "track", "")
	s.label(upstream, crash, "bug")

	s.day("Tuesday")
	s.share(upstream, yaml, "track", "")
	s.comment(upstream, crash, "I can reproduce it. The debugger stops here:", picture("stack-trace.png"))
	s.setStatus(team, crash, team.Start)
	s.comment(team, yaml, "We need this for the customer portal, but do not tell them yet.")

	s.day("Wednesday")
	s.comment(upstream, crash, "This patch should help until the next release.", textFile("empty-file.patch"))
	s.comment(upstream, yaml, "We want to keep the library small, so we will not add this.")
	s.resolve(upstream, crash, "")
	s.reject(upstream, yaml)

	s.day("Thursday")
	s.reply(upstream, crash, "It still crashes if the file has only a line break.")
	s.setStatus(upstream, crash, upstream.Reopen)

	s.day("Friday")
	s.comment(upstream, crash, "Version 2.4.1 fixes both cases.")
	s.resolve(upstream, crash, "")
	s.comment(upstream, crash, "The packages for 2.4.1 are available now.")
	s.end()
}

func (s *story) copyToCustomer(provider, customer *site) {
	s.begin("A one-way copy from a provider to its customer", "Acme runs the servers of Globex, and works in %s. "+
		"Globex gets a copy of each ticket in %s, with the template One-way copy. Nothing is sent back.", provider.Name, customer.Name)
	s.startHub("acme", provider)
	s.invite(provider, "copy-from", "globex", customer)

	s.day("Monday")
	backup := s.open(provider, "The nightly backup of the order database has failed", "The job stopped at 40%, and the last good backup is from Saturday.")
	upgrade := s.open(provider, "Upgrade of the mail server on Thursday", "Mail will be delayed for about half an hour in the evening.")
	s.setStatus(provider, backup, provider.Start)

	s.day("Tuesday")
	s.note(provider, backup, "We forgot to extend the volume in February. Let us not dwell on that.")
	s.retitle(customer, upgrade, "Mail is down on Thursday evening (tell sales!)")
	s.comment(provider, backup, "The backup volume was full. The report is attached.", textFile("backup-report.txt"))
	s.comment(customer, upgrade, "Could you do this on Friday instead?")

	s.day("Wednesday")
	s.resolve(provider, backup, "We have extended the volume, and last night's backup is complete.")
	s.comment(provider, upgrade, "We will start at 8 in the evening.")

	s.day("The next week")
	s.close(provider, backup)
	s.resolve(provider, upgrade, "The upgrade took 20 minutes, and no mail was lost.")
	s.comment(customer, backup, "Can we get a report of the backups each month?")
	s.end()
}
