namespace RaftLog.Cli;

/// <summary>The options shared by all commands, apart from <see cref="ConnectionOptions"/>.</summary>
internal sealed class GlobalOptions
{
    internal Option<OutputFormat> Output { get; } =
        Values.Choice<OutputFormat>("--output", "The output format. Default: table.", "-o");

    internal Option<bool> Quiet { get; } =
        new("--quiet", "-q") { Description = "Print only the first column of a table, and no informational messages." };

    internal Option<bool> Verbose { get; } =
        new("--verbose", "-v") { Description = "Print diagnostic details to stderr." };

    internal Option<bool> NoColor { get; } =
        new("--no-color") { Description = "Disable colors. Same as setting NO_COLOR." };

    internal Option<TimeSpan?> Timeout { get; } =
        Values.Duration("--timeout", "Exit with code 124 if the command takes longer than this, for example 10s.");

    internal Option<bool> Yes { get; } = new("--yes", "-y") { Description = "Skip confirmation prompts." };

    internal Option<bool> DryRun { get; } = new("--dry-run") { Description = "Preview changes without applying them." };

    internal Option<string[]> ClientSettings { get; } =
        Values.Repeatable(
            "--client-setting",
            "NAME=VALUE",
            $"A Kafka client setting. Can be repeated. The names are {Cli.ClientSettings.Names}.",
            Values.NotEmpty,
            "-X"
        );

    internal IEnumerable<Option> All => [Output, Quiet, Verbose, NoColor, Timeout, Yes, DryRun, ClientSettings];
}
