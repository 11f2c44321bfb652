namespace RaftLog.Cli.Tests;

/// <summary>How a verb differs from what <see cref="EveryVerbTests"/> expect of all. Most need no entry.</summary>
internal sealed record VerbTraits
{
    private static readonly Dictionary<string, VerbTraits> ByVerb = new(Operating.OperatorScenario.Traits)
    {
        ["dev"] = new()
        {
            IsLocal = true,
            RunsUntilItSays = "Press Ctrl-C to stop.",
            More = Samples.FreePorts,
        },
        ["broker run"] = new()
        {
            IsLocal = true,
            HasFormats = false,
            RunsUntilItSays = "RaftLog is ready",
            Prepare = Samples.BrokerYamlAsync,
        },
        ["broker config check"] = new() { IsLocal = true, Prepare = Samples.BrokerYamlAsync },
        ["broker config show"] = new() { IsLocal = true, Prepare = Samples.BrokerYamlAsync },
        ["broker storage verify"] = new() { IsLocal = true, Prepare = Samples.DataAsync },
        ["broker storage dump"] = new() { IsLocal = true, Prepare = Samples.DataAsync },
        ["broker metadata inspect"] = new() { IsLocal = true, Prepare = Samples.DataAsync },
        ["broker metadata recover"] = new() { IsLocal = true, Prepare = Samples.DataAsync },
        ["topic list"] = new() { HidesWhatIsForbidden = true },
        ["topic copy"] = new() { Prepare = Samples.PaymentsAsync },
        ["group list"] = new() { HidesWhatIsForbidden = true },
        ["group remove-member"] = new() { Prepare = Samples.WorkerAsync },
        ["profile list"] = new() { IsLocal = true, Prepare = Samples.StagingAsync },
        ["profile add"] = new() { IsLocal = true },
        ["profile use"] = new() { IsLocal = true, Prepare = Samples.StagingAsync },
        ["profile show"] = new() { IsLocal = true, Prepare = Samples.StagingAsync },
        ["profile remove"] = new() { IsLocal = true, Prepare = Samples.StagingAsync },
        ["completion bash"] = new() { IsLocal = true },
        ["completion zsh"] = new() { IsLocal = true },
        ["completion fish"] = new() { IsLocal = true },
        ["completion pwsh"] = new() { IsLocal = true },
        ["version"] = new() { IsLocal = true },
    };

    /// <summary>True when it talks to no cluster.</summary>
    internal bool IsLocal { get; init; }

    /// <summary>
    /// True when brokers answer it without a refusal: they leave out what the user may not see, or it takes no
    /// permission.
    /// </summary>
    internal bool HidesWhatIsForbidden { get; init; }

    /// <summary>False when what it prints is the same in every format.</summary>
    internal bool HasFormats { get; init; } = true;

    /// <summary>For examples that run until Ctrl-C: what they have said by the time it is pressed.</summary>
    internal string? RunsUntilItSays { get; init; }

    /// <summary>Words that are added to each example: free ports, a shorter run.</summary>
    internal string[] More { get; init; } = [];

    /// <summary>
    /// Makes what the examples need beside the <see cref="CliScenario"/>. What it returns is disposed after the
    /// example.
    /// </summary>
    internal Func<CliScenario, Task<IAsyncDisposable?>>? Prepare { get; init; }

    /// <summary>
    /// Brokers of a cluster for each example, when it would disturb the shared one; 0 for the shared one.
    /// </summary>
    internal int OwnBrokers { get; init; }

    internal static IEnumerable<string> Verbs => ByVerb.Keys;

    internal static VerbTraits Of(string verb) => ByVerb.GetValueOrDefault(verb) ?? new VerbTraits();
}
