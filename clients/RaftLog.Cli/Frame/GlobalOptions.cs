namespace RaftLog.Cli;

/// <summary>The options shared by all commands, apart from <see cref="ConnectionOptions"/>.</summary>
internal sealed class GlobalOptions
{
    internal Option<OutputFormat> Output { get; } = Values.Choice<OutputFormat>("--output", "How results are printed; table by default.", "-o");

    internal Option<bool> Quiet { get; } = new("--quiet", "-q") { Description = "Print only the first column of a table, and no notes." };

    internal Option<bool> Verbose { get; } = new("--verbose", "-v") { Description = "Tell on stderr what goes on." };

    internal Option<bool> NoColor { get; } = new("--no-color") { Description = "No colours, as with the variable NO_COLOR." };

    internal Option<TimeSpan?> Timeout { get; } = Values.Duration("--timeout", "Give up after this time, such as 10s, with exit code 124.");

    internal Option<bool> Yes { get; } = new("--yes", "-y") { Description = "Do not ask before something is destroyed." };

    internal Option<bool> DryRun { get; } = new("--dry-run") { Description = "Say what would be changed, and change nothing." };

    internal IEnumerable<Option> All => [Output, Quiet, Verbose, NoColor, Timeout, Yes, DryRun];
}
