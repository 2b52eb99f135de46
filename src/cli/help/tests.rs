use super::*;

fn subcommand(name: &str) -> Command {
    let mut whole = command();
    whole.build();
    whole.find_subcommand(name).unwrap().clone()
}

fn has_option(command: &Command, name: &str) -> bool {
    command
        .get_arguments()
        .any(|it| it.get_long() == Some(name))
}

#[test]
fn every_command_is_in_one_group() {
    command().debug_assert();
    let mut listed = Vec::from_iter(COMMANDS.iter().flat_map(|it| it.1.split(' ')));
    let whole = command();
    let mut defined = Vec::from_iter(whole.get_subcommands().map(Command::get_name));
    listed.sort_unstable();
    defined.sort_unstable();
    assert_eq!(listed, defined, "a new command goes into COMMANDS");
}

#[test]
fn the_tables_name_only_options_that_exist() {
    for guide in GUIDES {
        let command = subcommand(guide.command);
        let headed = guide.headings.iter().copied().flatten().map(|it| it.1);
        for name in headed.chain([guide.main]).flat_map(|it| it.split(' ')) {
            assert!(has_option(&command, name), "{} --{name}", guide.command);
        }
    }
    let campaign = subcommand("campaign");
    for (names, default) in CAMPAIGN_DEFAULTS {
        for name in names.split(' ') {
            let mut options = campaign.get_arguments();
            let option = options.find(|it| it.get_long() == Some(name)).expect(name);
            let help = option.get_long_help().unwrap().to_string();
            assert!(help.ends_with(&format!("[default: {default}]")), "{help}");
        }
    }
}

#[test]
fn every_short_help_fits_50_lines_of_80_columns() {
    let mut whole = command().term_width(80);
    whole.build();
    let commands = whole.get_subcommands().filter(|it| it.get_name() != "help");
    for mut command in commands.cloned() {
        let help = command.render_help().to_string();
        assert!(help.lines().count() <= 50, "{help}");
    }
}

#[test]
fn the_examples_parse() {
    for guide in GUIDES {
        for example in guide.examples {
            let words = ["whitewater", guide.command].into_iter();
            let parsed = command().try_get_matches_from(words.chain(example.split(' ')));
            assert!(parsed.is_ok(), "{example}: {parsed:?}");
        }
    }
}
