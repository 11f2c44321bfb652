namespace RaftLog.Cli.Quotas;

/// <summary><c>raftlog quota set</c></summary>
internal sealed class QuotaSet : Verb
{
    private readonly Argument<KeyValuePair<string, double>[]> _quotas = Values.ListArgument(
        "quota",
        $"NAME=VALUE, where NAME is one of {QuotaCommandOptions.KnownNames}.",
        QuotaCommandOptions.ParseQuota
    );
    private readonly QuotaCommandOptions _entityOptions = new();

    public QuotaSet()
        : base(
            "set",
            "Set client quotas. Limits apply per broker.",
            "raftlog quota set --user alice producer_byte_rate=1MiB consumer_byte_rate=2MiB",
            "raftlog quota set --user alice --default-client-id request_percentage=50"
        )
    {
        Add(_quotas);
        foreach (var option in _entityOptions.All)
            Add(option);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var changes = new Dictionary<string, double?>();
        foreach (var (name, value) in run.Get(_quotas))
        {
            if (!changes.TryAdd(name, value))
                throw run.UsageError($"{name} is given twice.");
        }

        var entity = _entityOptions.EntityOf(run, changes.Keys);
        if (QuotaCommandOptions.ProblemWith(entity) is { } problem)
            throw run.UsageError(problem);
        var admin = await run.ConnectAdminAsync();
        var (what, row) = (
            DisplayFormat.Count(changes.Count, "quota"),
            new Row { { "quotas", Cell.Table(QuotaCommandOptions.RowsOf(entity, run.Get(_quotas))) } }
        );
        await run.ApplyAsync(
            "QuotaSet",
            new PlannedChange($"set {what}", $"Set {what}.", row, () =>
                admin.AlterQuotasAsync(entity, changes, run.Token)
            )
        );
    }
}
