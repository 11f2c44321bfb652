using RaftLog.Cli.Status;

namespace RaftLog.Cli.Quotas;

/// <summary><c>raftlog quota list</c></summary>
internal sealed class QuotaList : Verb
{
    private readonly QuotaCommandOptions _entityOptions = new();

    public QuotaList()
        : base(
            "list",
            "List quotas, optionally filtered by user, client id or IP address.",
            "raftlog quota list",
            "raftlog quota list --user alice"
        )
    {
        Aliases.Add("ls");
        foreach (var option in _entityOptions.All)
            Add(option);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var filter = _entityOptions.FilterOf(run);
        var listings = await (await CurrentMetadata.ConnectAsync(run))
            .ListQuotasAsync(run.Token)
            .Where(listing =>
                Matches(filter.User, listing.Entity.User)
                && Matches(filter.ClientId, listing.Entity.ClientId)
                && Matches(filter.Address, listing.Entity.Address)
            )
            .ToListAsync(run.Token);
        var rows = listings.SelectMany(static listing => QuotaCommandOptions.RowsOf(listing.Entity, listing.Quotas));
        run.Output.List("QuotaList", rows, "No matching quotas found. To set one: raftlog quota set --help");

        static bool Matches(QuotaName? wanted, QuotaName? name) => wanted is null || wanted == name;
    }
}
