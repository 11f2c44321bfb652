using Microsoft.Extensions.Logging;
using RaftLog.Server;
using RaftLog.Server.Configuration;
using RaftLog.Testing;

namespace RaftLog.Cli.Brokers;

/// <summary>Brokers in this process. They replicate to each other in memory, so they need no ports between them, and the same data start again at any ports.</summary>
internal sealed class DevCluster : IAsyncDisposable
{
    /// <summary>All stop together, so there is nobody to hand anything over to.</summary>
    private static readonly TimeSpan Drain = TimeSpan.FromSeconds(1);

    private DevCluster(IEnumerable<BrokerServer> brokers) => Brokers = [.. brokers];

    internal IReadOnlyList<BrokerServer> Brokers { get; }

    /// <exception cref="CliException">One cannot start. Then none runs.</exception>
    internal static async Task<DevCluster> StartAsync(IReadOnlyList<BrokerOptions> options, Terminal terminal, CancellationToken ct)
    {
        var peers = new MemoryPeers();
        using var all = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var starts = options.Select(StartOneAsync).ToList();
        try
        {
            return new DevCluster(await Task.WhenAll(starts));
        }
        catch (Exception e)
        {
            await new DevCluster(starts.Where(static start => start.IsCompletedSuccessfully).Select(static start => start.Result)).DisposeAsync();
            if (e is not BrokerStartException) throw;
            throw new CliException(
                ExitCode.Failed, "The broker cannot start.", e.Message, "If another one runs already, stop it, or give this one its own --port, --admin-port and --data-dir.");
        }

        async Task<BrokerServer> StartOneAsync(BrokerOptions broker)
        {
            var level = terminal.IsVerbose && broker.Logging.Level > LogLevel.Information ? LogLevel.Information : broker.Logging.Level;
            var dependencies = new BrokerDependencies
            {
                LoggerFactory = new TerminalLog(terminal, level, $"broker {broker.Node.Id}: "),
                BrokersInProcess = options.Count,
                OpenPeerNetwork = self => peers.Open(self),
            };
            try
            {
                return await BrokerServer.StartAsync(broker, dependencies, all.Token);
            }
            catch
            {
                // The others would wait for it for ever.
                await all.CancelAsync();
                throw;
            }
        }
    }

    /// <summary>Waits, and ends only by the token or a broker's failure.</summary>
    /// <exception cref="CliException">A broker cannot go on.</exception>
    internal async Task WatchAsync(CancellationToken ct)
    {
        var ended = await Task.WhenAny(Brokers.Select(static broker => broker.Completion)).WaitAsync(ct);
        throw new CliException(ExitCode.Failed, "A broker has failed.", ended.Exception?.InnerException?.Message ?? "It has stopped by itself.", "Mend that, and start it again.");
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(Brokers.Select(static broker => broker.StopAsync(Drain)));
}
