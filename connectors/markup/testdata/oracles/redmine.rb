# Renders texts as Redmine does on an issue's page, and reports what is live in them.
# Input: [{"formatting": "textile", "text": "..."}]. Output: [{"html": "...", "live": ["..."]}].
User.current = admin = User.find_by!(:login => 'root2')
project = Project.find('sync')
project.enabled_module_names = %w[issue_tracking wiki repository documents]

# Everything that the test texts refer to exists, because Redmine links nothing else.
issue = Issue.find_by(:id => 30)
unless issue
  issue = Issue.create!(:id => 30, :project => project, :tracker => Tracker.first, :author => admin, :subject => 'Unrelated')
  repository = Repository::Subversion.new(:project => project, :url => 'file:///none', :is_default => true)
  repository.save!(:validate => false)
  Changeset.create!(:repository => repository, :revision => '12', :committed_on => Time.now, :comments => 'Unrelated')
  Version.create!(:project => project, :name => '1.0')
  WikiPage.new(:wiki => project.reload.wiki, :title => 'Plan').save_with_content(WikiContent.new(:text => 'Secret'))
end

view = ApplicationController.new.tap { |c| c.request = ActionDispatch::TestRequest.create }.view_context
macros = []
view.define_singleton_method(:exec_macro) do |name, *|
  macros << name
  ''
end

results = JSON.parse($stdin.read).map do |input|
  Setting.text_formatting = input['formatting'] unless Setting.text_formatting == input['formatting']
  text = input['text'].gsub("\n", "\r\n") # as Redmine stores a description
  macros.clear
  html = view.textilizable(text, :object => issue, :project => project, :headings => false).to_s
  mentions = issue.send(:scan_for_mentioned_users, text) & %w[ada admin]
  links = html.scan(%r{<a [^>]*href="(/[^"]*|#note[^"]*)"}).flatten
  {:html => html, :live => macros.map { |m| "macro #{m}" } + mentions.map { |m| "mention #{m}" } + links.map { |l| "link #{l}" }}
end
puts JSON.generate(results)
