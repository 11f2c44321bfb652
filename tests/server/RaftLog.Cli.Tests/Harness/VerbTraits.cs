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
        ["cluster backup"] = new()
        {
            OwnBrokers = 1,
            HasObjectStore = true,
            Prepare = Operating.BackupTests.BackUpAsync,
        },
        ["cluster backups"] = new()
        {
            OwnBrokers = 1,
            HasObjectStore = true,
            Prepare = Operating.BackupTests.BackUpAsync,
        },
        ["cluster restore"] = new()
        {
            OwnBrokers = 1,
            HasObjectStore = true,
            Prepare = Operating.BackupTests.LoseClusterAsync,
        },
        ["cluster detach"] = new()
        {
            OwnBrokers = 1,
            HasObjectStore = true,
            Prepare = Operating.BackupTests.BackUpAsync,
        },
        ["topic restore"] = new()
        {
            OwnBrokers = 1,
            HasObjectStore = true,
            Prepare = Operating.BackupTests.BackUpAsync,
        },
        ["topic skip-lost"] = new()
        {
            OwnBrokers = 1,
            HasObjectStore = true,
            Prepare = Operating.BackupTests.BackUpAsync,
        },
        ["cluster apply"] = new() { OwnBrokers = 1, Files = [("cluster.yaml", "topics: { payments: {} }")] },
        ["cluster export"] = new() { OwnBrokers = 1 },
        ["mirror start"] = Mirrors.MirrorPair.Traits(isStarted: false),
        ["mirror status"] = Mirrors.MirrorPair.Traits(isStarted: true),
        ["mirror stop"] = Mirrors.MirrorPair.Traits(isStarted: true),
        ["mirror promote"] = Mirrors.MirrorPair.Traits(isStarted: true),
        ["topic list"] = new() { HidesWhatIsForbidden = true },
        ["topic copy"] = new() { Prepare = Samples.PaymentsAsync },
        ["schema list"] = new() { Prepare = SchemaTests.RegisterOrderAsync },
        ["schema get"] = new() { Prepare = SchemaTests.RegisterProtoAsync },
        ["schema register"] = new() { Prepare = SchemaTests.RegisterOrderAsync },
        ["schema check"] = new() { Prepare = SchemaTests.RegisterOrderAsync },
        ["schema delete"] = new() { Prepare = SchemaTests.RegisterOrderAsync },
        ["schema import"] = new()
        {
            More = ["--source-user", LiveCluster.User, "--source-password-file", "password"],
            Prepare = SchemaTests.RegisterOrderAsync,
            OwnBrokers = 1,
        },
        ["group list"] = new() { HidesWhatIsForbidden = true },
        ["group remove-member"] = new() { Prepare = Samples.WorkerAsync },
        ["queue list"] = new() { HidesWhatIsForbidden = true, Prepare = QueueTests.PrepareAsync },
        ["queue describe"] = new() { Prepare = QueueTests.PrepareAsync },
        ["queue redrive"] = new() { Prepare = QueueTests.PrepareAsync },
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
    /// True if brokers return no authorization error: they omit unauthorized resources, or no ACL is needed.
    /// </summary>
    internal bool HidesWhatIsForbidden { get; init; }

    /// <summary>False when what it prints is the same in every format.</summary>
    internal bool HasFormats { get; init; } = true;

    /// <summary>For examples that run until Ctrl-C: the output to wait for before interrupting.</summary>
    internal string? RunsUntilItSays { get; init; }

    /// <summary>Extra arguments for each example, such as free ports or a shorter run.</summary>
    internal string[] More { get; init; } = [];

    /// <summary>
    /// Sets up fixtures in addition to the <see cref="CliScenario"/>. The result is disposed after the example.
    /// </summary>
    internal Func<CliScenario, Task<IAsyncDisposable?>>? Prepare { get; init; }

    /// <summary>The size of a dedicated cluster, for examples that would disturb the shared one; 0 to share.</summary>
    internal int OwnBrokers { get; init; }

    /// <summary>True if the dedicated cluster uses tiered storage.</summary>
    internal bool HasObjectStore { get; init; }

    /// <summary>The files that the verb reads before it connects.</summary>
    internal (string Name, string Text)[] Files { get; init; } = [];

    /// <summary>True if the dedicated cluster has a <see cref="LiveCluster.MirrorSource"/>.</summary>
    internal bool HasMirrorSource { get; init; }

    internal static IEnumerable<string> Verbs => ByVerb.Keys;

    internal static VerbTraits Of(string verb) => ByVerb.GetValueOrDefault(verb) ?? new VerbTraits();
}
