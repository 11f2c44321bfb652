using System.Diagnostics;
using RaftLog.Admin.Status;

namespace RaftLog.Cli.Status;

/// <summary>
/// Keeps metadata reads away from an isolated broker. The client sends each read to a random broker of its list. A
/// broker with a controller omits the fenced brokers from that list, but an isolated broker lists itself.
/// </summary>
internal static class CurrentMetadata
{
    /// <summary>Long enough for the controller to fence a broker, or for an election.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>No topic has an empty name, so the report lists no partitions.</summary>
    private static readonly StatusQuery BrokersOnly = new(Topic: "", Brokers: true);

    /// <summary>Connects for a command that reads users, ACLs or quotas, and warns if they may be stale.</summary>
    internal static async Task<AdminClient> ConnectAsync(Invocation run)
    {
        var admin = await run.ConnectAdminAsync();
        if (await FindStalenessAsync(admin, waitsForQuorum: false, run.Token) is { } notice)
            run.Terminal.WriteLines($"warning: {notice}");
        return admin;
    }

    /// <summary>Refreshes the client's broker list until it has no broker that is down.</summary>
    /// <param name="waitsForQuorum">True to wait also while a majority of the metadata voters is unreachable.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <returns>The reason that reads may still be stale, or null.</returns>
    internal static async Task<string?> FindStalenessAsync(AdminClient admin, bool waitsForQuorum, CancellationToken ct)
    {
        var (metadata, start) = (admin.Client.Metadata, Stopwatch.GetTimestamp());
        while (await LiveStatus.ReadAsync(admin, BrokersOnly, ct) is { } status)
        {
            var down = metadata.View.Brokers.Keys.Where(id => status.FindBroker(id)?.IsDown == true).Order().ToList();
            var notice = status.StaleNotice
                ?? (
                    down.Count == 0
                        ? null
                        : $"The metadata may be stale, because it may come from {Phrases.Brokers(down)}, which the other brokers cannot reach."
                );
            if (
                notice is null
                || !(waitsForQuorum || status.HasMetadataQuorum)
                || Stopwatch.GetElapsedTime(start) > WaitMax
            )
                return notice;
            await Task.Delay(PollInterval, ct);
            await metadata.RefreshAsync().WaitAsync(ct);
        }

        return null;
    }
}
