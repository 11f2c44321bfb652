using System.CommandLine;

namespace RaftLog.Cli.Tests;

/// <summary>
/// Checks that apply to every verb, including future ones. They run the examples in each verb's help.
/// </summary>
public class EveryVerbTests(LiveCluster live)
{
    private static readonly Dictionary<string, Verb> All = Below(new CommandTree())
        .ToDictionary(static verb => CommandTree.PathOf(verb)["raftlog ".Length..]);

    public static TheoryData<string> Verbs => [.. All.Keys];

    public static TheoryData<string> VerbsWithFormats =>
        [.. All.Keys.Where(static verb => VerbTraits.Of(verb).HasFormats)];

    public static TheoryData<string> VerbsOfClusters =>
        [.. All.Keys.Where(static verb => !VerbTraits.Of(verb).IsLocal)];

    public static TheoryData<string, string> Examples =>
        [.. All.SelectMany(static verb => verb.Value.Examples.Select(example => (verb.Key, example)))];

    [Theory]
    [MemberData(nameof(Verbs))]
    public async Task Help_explains_every_word_and_has_an_example(string verb)
    {
        var help = await live.WithoutBroker().DoAsync($"{verb} --help");

        Assert.NotEmpty(All[verb].Examples);
        Assert.All(All[verb].Examples, example =>
            Assert.Contains($"raftlog {verb}", example, StringComparison.Ordinal)
        );
        Assert.All(All[verb].Examples, example =>
            Assert.Contains($"\n  {example}\n", help.Out, StringComparison.Ordinal)
        );
        Assert.All(All[verb].Children.Append(All[verb]), static symbol =>
            Assert.EndsWith(".", symbol.Description, StringComparison.Ordinal)
        );
        Assert.Distinct(HelpText.OptionsOf(All[verb]).SelectMany(static option => option.Aliases.Append(option.Name)));
        Assert.Empty(help.Error);
    }

    [Theory]
    [MemberData(nameof(Examples))]
    [Slow(SlowBecause.Exhaustive)]
    public async Task The_example_runs_and_prints_human_readable_output(string verb, string example)
    {
        var outcome = await RunAsync(verb, example);

        Assert.NotEmpty(outcome.Out + outcome.Error);
        Assert.DoesNotContain(LiveCluster.Password, outcome.Out + outcome.Error, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"\A(\{|\[|kind: )", outcome.Out); // JSON or YAML
        Assert.DoesNotMatch(@"[\p{Cc}-[\n\t]]|[^\n]\z", outcome.Out); // colour codes, or no final newline
        // The name of a type in place of a value.
        Assert.DoesNotMatch(@"RaftLog\.Cli\.|System\.[\w.]+(`|\[\])", outcome.Out + outcome.Error);
        if (All[verb].Name is "list" or "nodes" or "lag" && outcome.Lines is [var headings, .. var rows])
        {
            Assert.Matches("^[A-Z-]+(  +[A-Z-]+)+$", headings);
            Assert.NotEmpty(rows);
        }
    }

    [Theory]
    [MemberData(nameof(VerbsWithFormats))]
    [Slow(SlowBecause.Exhaustive)]
    public async Task Scripts_get_versioned_json(string verb)
    {
        var json = (await RunAsync(verb, All[verb].Examples[0], "-o", "json")).Json;

        Assert.Matches("^[A-Z][A-Za-z]+$", json.GetProperty("kind").GetString());
        Assert.Equal(1, json.GetProperty("version").GetInt32());
        Assert.True(json.TryGetProperty("items", out _) != json.TryGetProperty("item", out _), json.ToString());
    }

    [Theory]
    [MemberData(nameof(Verbs))]
    public async Task A_usage_error_exits_2(string verb)
    {
        var outcome = await FirstExample(verb, new CliScenario(live), live.WithoutBroker(), "--no-such-option");

        AssertFails(outcome, ExitCode.UsageError);
        Assert.Contains($"raftlog {verb} --help", outcome.Error, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(VerbsOfClusters))]
    public async Task An_unreachable_broker_exits_3(string verb) =>
        AssertFails(await FirstExample(verb, new CliScenario(live), live.WithoutBroker()), ExitCode.CannotConnect);

    [Theory]
    [MemberData(nameof(VerbsOfClusters))]
    public async Task An_unauthorized_command_exits_4_or_shows_nothing(string verb)
    {
        var hides = VerbTraits.Of(verb).HidesWhatIsForbidden;
        var scene = hides ? await CliScenario.SetAsync(live) : new CliScenario(live);

        var outcome = await FirstExample(verb, scene, live.UnauthorizedUser());

        if (hides)
            Assert.DoesNotMatch(scene.Own("orders|billing"), outcome.Expect(ExitCode.Success).Out);
        else
            AssertFails(outcome, ExitCode.NotAuthorized);
    }

    [Fact]
    public void The_manual_lists_every_verb_and_every_global_option()
    {
        var manual = string.Concat(Directory.GetFiles(AppContext.BaseDirectory, "cli*.md").Select(File.ReadAllText));
        var options = new CommandTree().Options.Select(static option => option.Aliases.Append(option.Name));

        Assert.DoesNotContain(All.Keys, verb => !manual.Contains($"raftlog {verb}", StringComparison.Ordinal));
        Assert.DoesNotContain(options, names =>
            !names.Any(name => manual.Contains(name.Length == 2 ? $"`{name}" : name, StringComparison.Ordinal))
        );
    }

    [Fact]
    public void Traits_refer_only_to_existing_verbs() => Assert.Empty(VerbTraits.Verbs.Except(All.Keys));

    private static IEnumerable<Verb> Below(Command command) =>
        command is Verb verb ? [verb] : command.Subcommands.Where(static c => !c.Hidden).SelectMany(Below);

    private static Task<Outcome> FirstExample(string verb, CliScenario scene, Shell shell, params string[] more) =>
        Start(verb, scene.Own(All[verb].Examples[0]), shell, ["-o", "json", .. more]).Ended;

    private static RunningCommand Start(string verb, string example, Shell shell, string[] more)
    {
        var traits = VerbTraits.Of(verb);
        foreach (var (name, text) in traits.Files)
            shell.Write(name, text);
        return Example.Of(example).Start(shell, [.. traits.More, .. more]);
    }

    private static void AssertFails(Outcome outcome, ExitCode exitCode) =>
        Assert.Equal(
            (int)exitCode,
            outcome.Fails(exitCode).Json.GetProperty("error").GetProperty("exitCode").GetInt32()
        );

    private async Task<Outcome> RunAsync(string verb, string example, params string[] more)
    {
        var traits = VerbTraits.Of(verb);
        await using var source = traits.HasMirrorSource ? await Mirrors.MirrorPair.StartSourceAsync() : null;
        await using var own =
            traits.OwnBrokers > 0
                ? await LiveCluster.StartAsync(
                    traits.OwnBrokers,
                    store: traits.HasObjectStore ? new() : null,
                    mirrorSource: source
                )
                : null;
        var hasGroup =
            example.Contains("billing", StringComparison.Ordinal) || verb.StartsWith("group", StringComparison.Ordinal);
        var scene = traits.IsLocal ? new CliScenario(live) : await CliScenario.SetAsync(own ?? live, hasGroup);
        await using var prepared = traits.Prepare is null ? null : await traits.Prepare(scene);
        await scene.SettleAsync();

        var command = Start(verb, scene.Own(example), scene.Shell, more);

        // These commands fail while a broker is lagging or fenced, which happens briefly on a busy machine.
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        var deadline = DateTime.UtcNow + RunningCommand.WaitTimeout;
        while (
            verb.StartsWith("cluster ", StringComparison.Ordinal)
            && (await command.Ended).ExitCode == ExitCode.Conflict
            && DateTime.UtcNow < deadline
        )
        {
            await timer.WaitForNextTickAsync(TestContext.Current.CancellationToken);
            command = Start(verb, scene.Own(example), scene.Shell, more);
        }

        if (traits.RunsUntilItSays is null)
            return (await command.Ended).Expect(ExitCode.Success);
        await command.WaitForTextAsync(traits.RunsUntilItSays);
        var outcome = await command.InterruptAsync();
        return outcome.ExitCode == ExitCode.Interrupted ? outcome : outcome.Expect(ExitCode.Success);
    }
}
