using RaftLog.Cli.Status;

namespace RaftLog.Cli.Quotas;

/// <summary><c>raftlog quota unset</c></summary>
internal sealed class QuotaUnset : Verb
{
    private readonly Argument<string[]> _names = Values.ListArgument(
        "quota",
        "The quotas to remove. Default: all quotas of the entity.",
        QuotaCommandOptions.ParseName,
        isOptional: true
    );
    private readonly QuotaCommandOptions _entityOptions = new();

    public QuotaUnset()
        : base(
            "unset",
            "Remove quotas. Default quotas then apply.",
            "raftlog quota unset --user alice producer_byte_rate",
            "raftlog quota unset --user alice"
        )
    {
        Add(_names);
        foreach (var option in _entityOptions.All)
            Add(option);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var names = run.Get(_names);
        var entity = _entityOptions.EntityOf(run, names);
        var admin = await CurrentMetadata.ConnectAsync(run);
        var listing = await admin
            .ListQuotasAsync(run.Token)
            .FirstOrDefaultAsync(listing => listing.Entity == entity, run.Token);
        var quotas = listing?.Quotas.Where(quota => names.Length == 0 || names.Contains(quota.Key)).ToList() ?? [];
        if (quotas.Count == 0)
            throw new CliException(
                ExitCode.NotFound,
                "Nothing was removed.",
                "No such quota is set for exactly that entity.",
                "raftlog quota list"
            );

        var what = DisplayFormat.Count(quotas.Count, "quota");
        await run.ApplyAsync(
            "QuotaUnset",
            new PlannedChange(
                $"remove {what}",
                $"Removed {what}.",
                new Row { { "quotas", Cell.Table(QuotaCommandOptions.RowsOf(entity, quotas)) } },
                () =>
                    admin.AlterQuotasAsync(
                        entity,
                        quotas.ToDictionary(static quota => quota.Key, static _ => (double?)null),
                        run.Token
                    )
            )
        );
    }
}
