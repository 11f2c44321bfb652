using System.Diagnostics;

namespace RaftLog.Chaos.Operations;

/// <summary>
/// Runs the commands of docs/operating/runbook.md verbatim, under load from idempotent producers and a consumer group.
/// While the cluster has three brokers, each broker is killed once after every section, and the others must keep
/// serving.
/// </summary>
/// <param name="broker">The executable.</param>
/// <param name="cli">The CLI; null to find it in the PATH.</param>
/// <param name="page">The page's file.</param>
/// <param name="slack">Multiplies the time limits.</param>
/// <param name="verdict">Collects the check results.</param>
internal sealed class OperationsSuite(string broker, string? cli, string page, double slack, Verdict verdict)
{
    private const string FirstOfOne = "One broker";
    private const string BackToOne = "From three brokers to one";

    private readonly TimeSpan _failoverMax = TimeSpan.FromSeconds(60) * slack;

    internal async Task RunAsync()
    {
        using var cluster = ClusterByCommands.Create(broker, cli, slack, verdict);
        if (cluster is null)
            return;
        BackgroundClients? customers = null;
        try
        {
            foreach (var (section, commands) in OperationsPage.Read(await File.ReadAllTextAsync(page)))
            {
                if (!await cluster.RunAsync(section, commands))
                    return;
                if (section == BackToOne)
                    verdict.Check($"{section}: the clients are at work", customers?.AreAtWork() == true, "");
                else if (customers is not null && !await SurviveAsync(cluster, customers, section))
                    return;
                if (section != FirstOfOne)
                    continue;
                customers = new BackgroundClients(cluster.Bootstrap(), "orders", _failoverMax);
                if (customers.AreAtWork())
                    continue;
                verdict.Check(
                    $"{section}: producers and a consumer group are at work",
                    false,
                    await TooLateAsync(cluster)
                );
                return;
            }

            verdict.Check("the page has a broker to begin with", customers is not null, $"section '{FirstOfOne}'");
            if (customers is not null)
                await customers.FinishAsync(verdict);
        }
        catch (Exception e)
        {
            verdict.Check("the run comes to its end", false, e.ToString());
        }
        finally
        {
            customers?.Dispose();
        }
    }

    /// <summary>Kills each broker once and restarts it with the page's commands.</summary>
    private async Task<bool> SurviveAsync(ClusterByCommands cluster, BackgroundClients customers, string section)
    {
        var clock = Stopwatch.StartNew();
        var running = cluster.Running();
        foreach (var id in running)
        {
            cluster.Kill(id);
            if (!customers.AreAtWork())
            {
                verdict.Check($"{section}: the others go on without broker {id}", false, await TooLateAsync(cluster));
                return false;
            }

            if (await cluster.TryAsync($"start {id}\nsettle {string.Join(' ', running)}") is not { } problem)
                continue;
            verdict.Check($"{section}: broker {id} comes back", false, problem);
            return false;
        }

        verdict.Check(
            $"{section}: any one of brokers {string.Join(", ", running)} may die",
            running.Count > 2,
            ClusterByCommands.Seconds(clock)
        );
        return true;
    }

    private async Task<string> TooLateAsync(ClusterByCommands cluster) =>
        $"not within {_failoverMax.TotalSeconds:F0} s{await cluster.ReasonsAsync()}";
}
