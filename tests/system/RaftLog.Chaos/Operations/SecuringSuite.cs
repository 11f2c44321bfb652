using System.Diagnostics;

namespace RaftLog.Chaos.Operations;

/// <summary>
/// Runs the commands of docs/operating/security/securing-a-live-cluster.md verbatim on the cluster from
/// docs/operating/runbook.md, under load. The load starts with unauthenticated clients, adds authenticated clients at
/// the migration section, and ends with authenticated clients only.
/// </summary>
/// <param name="broker">The executable.</param>
/// <param name="cli">The CLI; null to find it in the PATH.</param>
/// <param name="operations">The page that creates the cluster.</param>
/// <param name="page">The page that secures the cluster.</param>
/// <param name="slack">Multiplies the time limits.</param>
/// <param name="verdict">Collects the check results.</param>
internal sealed class SecuringSuite(
    string broker,
    string? cli,
    string operations,
    string page,
    double slack,
    Verdict verdict
)
{
    private const string Formed = "From one broker to three";
    private const string Moving = "Clients move";

    private readonly TimeSpan _failoverMax = TimeSpan.FromSeconds(60) * slack;

    internal async Task RunAsync()
    {
        using var cluster = ClusterByCommands.Create(broker, cli, slack, verdict);
        if (cluster is null)
            return;
        BackgroundClients? open = null,
            secure = null;
        try
        {
            var making = OperationsPage.Read(await File.ReadAllTextAsync(operations));
            foreach (var (section, commands) in making.Take(making.FindIndex(static s => s.Section == Formed) + 1))
            {
                if (!await cluster.RunAsync(section, commands))
                    return;
            }

            open = new BackgroundClients(cluster.Bootstrap(), "orders", _failoverMax);
            foreach (var (section, commands) in OperationsPage.Read(await File.ReadAllTextAsync(page)))
            {
                if (!await cluster.RunAsync(section, commands))
                    return;
                if (section == Moving)
                {
                    secure = new BackgroundClients(
                        cluster.Bootstrap("SECURE"),
                        "payments",
                        _failoverMax,
                        ReadLogin(Path.Combine(cluster.DataDir, "billing.properties"))
                    );
                    if (!await AreAtWorkAsync(cluster, secure, $"{section}: those that log in"))
                        return;
                    await open.FinishAsync(verdict);
                }
                else if (!await AreAtWorkAsync(cluster, secure ?? open, $"{section}: clients"))
                {
                    return;
                }
            }

            verdict.Check("the page lets clients move", secure is not null, $"section '{Moving}'");
            if (secure is not null)
                await secure.FinishAsync(verdict);
        }
        catch (Exception e)
        {
            verdict.Check("the run comes to its end", false, e.ToString());
        }
        finally
        {
            open?.Dispose();
            secure?.Dispose();
        }
    }

    private async Task<bool> AreAtWorkAsync(ClusterByCommands cluster, BackgroundClients customers, string who)
    {
        var clock = Stopwatch.StartNew();
        var areAtWork = customers.AreAtWork();
        verdict.Check(
            $"{who} are at work",
            areAtWork,
            areAtWork
                ? ClusterByCommands.Seconds(clock)
                : $"not within {_failoverMax.TotalSeconds:F0} s{await cluster.ReasonsAsync()}"
        );
        return areAtWork;
    }

    private static Dictionary<string, string> ReadLogin(string file) =>
        File.ReadAllLines(file)
            .Select(static line => line.Split('=', 2))
            .ToDictionary(static pair => pair[0], static pair => pair[1]);
}
