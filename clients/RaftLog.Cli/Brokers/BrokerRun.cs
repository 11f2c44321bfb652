namespace RaftLog.Cli.Brokers;

/// <summary><c>raftlog broker run</c></summary>
internal sealed class BrokerRun : Verb
{
    private readonly ConfigSources _sources;

    public BrokerRun()
        : base(
            "run",
            "Run a broker, exactly as raftlog-broker does.\nEnvironment variables, ready line, log, signals and exit codes are the same. --output is ignored.",
            "raftlog broker run --config broker.yaml",
            "raftlog broker run --set topicDefaults.retention.ms=30d"
        ) => _sources = new ConfigSources(this);

    internal override async Task RunAsync(Invocation run)
    {
        if (run.IsDryRun)
        {
            ConfigCheck.Check(run, _sources);
            return;
        }

        run.ExitCode = (ExitCode)await run.CliEnvironment.RunBroker(_sources.ArgumentsOf(run), run.Token);
        if (!run.IsInterrupted)
            run.Token.ThrowIfCancellationRequested();
    }
}
