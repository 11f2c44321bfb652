using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting;

namespace RaftLog.Cli.Brokers;

/// <summary>The options of commands that load a broker configuration. Loading works as in raftlog-broker.</summary>
internal sealed class ConfigSources
{
    private readonly Option<string?> _file = Values.Text(
        "--config",
        "FILE",
        "The configuration file. Default: ./broker.yaml, if it exists."
    );
    private readonly Option<string[]> _settings = SetOption();

    internal ConfigSources(Verb verb)
    {
        verb.Add(_file);
        verb.Add(_settings);
    }

    /// <summary>
    /// Creates the --set option. Validation is left to the broker's loader, which keeps secrets out of error messages.
    /// </summary>
    internal static Option<string[]> SetOption() =>
        Values.Repeatable("--set", "KEY=VALUE", "Override one broker.yaml key. Can be repeated.", Values.NotEmpty);

    /// <summary>Returns the configuration if it is valid. Otherwise reports every error, as a compiler does.</summary>
    /// <exception cref="CliException">The configuration is invalid.</exception>
    internal static BrokerConfiguration EnsureValid(Invocation run, BrokerConfiguration configuration)
    {
        if (configuration.IsValid)
            return configuration;
        if (configuration.Errors.Count > 1)
            run.Terminal.WriteLines(configuration.Errors.Select(static error => error.ToString()));
        throw InvalidConfigError(configuration);
    }

    internal static CliException InvalidConfigError(BrokerConfiguration configuration, bool areShown = false) =>
        new(
            ExitCode.UsageError,
            $"The configuration has {DisplayFormat.Count(configuration.Errors.Count, "error")}.",
            areShown && configuration.Errors.Count == 1
                ? "It is shown above."
                : (configuration.Errors.Count > 1 ? "First error: " : "") + configuration.Errors[0],
            "See all keys with their defaults: raftlog broker config show --all"
        );

    /// <summary>Returns the configuration file to load, or null if there is none.</summary>
    internal string? FileOf(Invocation run)
    {
        var file = run.Get(_file)
            ?? (
                File.Exists(run.CliEnvironment.FullPath(BrokerConfiguration.DefaultFileName))
                    ? BrokerConfiguration.DefaultFileName
                    : null
            );
        return
            file is null
            || (run.CliEnvironment.WorkingDirectory is { } folder && folder == Environment.CurrentDirectory)
            ? file
            : run.CliEnvironment.FullPath(file);
    }

    internal BrokerConfiguration Load(Invocation run) =>
        BrokerConfiguration.Load(FileOf(run), run.CliEnvironment.Variables, run.Get(_settings), new KafkaConfigRules());

    internal string[] ArgumentsOf(Invocation run) =>
        [
            .. FileOf(run) is { } file ? [$"--config={file}"] : Array.Empty<string>(),
            .. run.Get(_settings).Select(static setting => $"--set={setting}"),
        ];
}
