using RaftLog.Server.Configuration;
using RaftLog.Server.Launcher;

namespace RaftLog.Cli.Brokers;

/// <summary><c>raftlog broker config check</c></summary>
internal sealed class ConfigCheck : Verb
{
    private readonly ConfigSources _sources;

    public ConfigCheck()
        : base(
            "check",
            "Validate a broker configuration without starting the broker.",
            "raftlog broker config check --config broker.yaml"
        ) => _sources = new ConfigSources(this);

    /// <exception cref="CliException">The configuration is invalid.</exception>
    internal static void Check(Invocation run, ConfigSources sources)
    {
        var configuration = SecretFileChecks.Validate(sources.Load(run));
        run.Output.Begin("ConfigFindingList");
        foreach (var error in configuration.Errors)
            run.Output.AddWithMessage(RowOf("error", error), error.ToString());
        if (!configuration.IsValid)
            throw ConfigSources.InvalidConfigError(configuration, areShown: run.Output.IsHumanReadable);
        foreach (var warning in StartupWarnings.Of(configuration))
            run.Output.AddWithMessage(RowOf("warning", new ConfigError(null, "", warning)), $"warning: {warning}");
        run.Terminal.WriteInfo(
            sources.FileOf(run) is { } file
                ? $"{file} is valid."
                : $"No {BrokerConfiguration.DefaultFileName} found in the current directory. The configuration is valid without it."
        );
    }

    internal override Task RunAsync(Invocation run)
    {
        Check(run, _sources);
        return Task.CompletedTask;
    }

    private static Row RowOf(string severity, ConfigError finding) =>
        new()
        {
            { "severity", severity },
            { "source", finding.Origin },
            { "key", finding.Path.Length > 0 ? finding.Path : null },
            { "problem", finding.Problem },
        };
}
