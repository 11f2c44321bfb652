using Microsoft.Extensions.Logging;
using RaftLog.Server;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;

namespace RaftLog.Cli.Brokers;

/// <summary>
/// An in-process cluster. The brokers replicate through memory, so they need no peer ports and can restart with the
/// same data on any ports.
/// </summary>
internal sealed class DevCluster : IAsyncDisposable
{
    /// <summary>
    /// The time for a broker's graceful shutdown. It is short, because all brokers stop together and none can take over
    /// leadership.
    /// </summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    private readonly (BrokerServer Broker, TerminalLog Log)[] _nodes;
    private readonly Terminal _terminal;

    private DevCluster(IEnumerable<(BrokerServer, TerminalLog)> nodes, Terminal terminal) =>
        (_nodes, _terminal) = ([.. nodes], terminal);

    internal IReadOnlyList<BrokerServer> Brokers => Array.ConvertAll(_nodes, static node => node.Broker);

    /// <exception cref="CliException">A broker failed to start. The others have been stopped.</exception>
    internal static async Task<DevCluster> StartAsync(
        IReadOnlyList<BrokerOptions> options,
        Terminal terminal,
        CancellationToken ct
    )
    {
        var peers = new MemoryPeers();
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var starts = options.Select(StartOneAsync).ToList();
        try
        {
            return new DevCluster(await Task.WhenAll(starts), terminal);
        }
        catch (Exception e)
        {
            await new DevCluster(
                starts.Where(static start => start.IsCompletedSuccessfully).Select(static start => start.Result),
                terminal
            ).DisposeAsync();
            if (e is not BrokerStartException)
                throw;
            throw new CliException(
                ExitCode.Failed,
                "The broker cannot start.",
                e.Message,
                "If another broker is already running, stop it, or use a different --port, --admin-port and --data-dir."
            );
        }

        async Task<(BrokerServer, TerminalLog)> StartOneAsync(BrokerOptions broker)
        {
            var level =
                terminal.IsVerbose && broker.Logging.Level > LogLevel.Information
                    ? LogLevel.Information
                    : broker.Logging.Level;
            var log = new TerminalLog(terminal, level, $"broker {broker.Node.Id}: ");
            var dependencies = new BrokerDependencies
            {
                LoggerFactory = log,
                BrokersInProcess = options.Count,
                OpenPeerNetwork = self => peers.Open(self, TimeProvider.System),
            };
            try
            {
                return (await BrokerServer.StartAsync(broker, dependencies, cancellation.Token), log);
            }
            catch
            {
                // Cancel the startup of the other brokers, which would otherwise wait forever for the failed broker.
                await cancellation.CancelAsync();
                throw;
            }
        }
    }

    /// <summary>Waits until the token is cancelled or a broker fails.</summary>
    /// <exception cref="CliException">A broker failed.</exception>
    internal async Task WaitForFailureAsync(CancellationToken ct)
    {
        var ended = await Task.WhenAny(Brokers.Select(static broker => broker.Completion)).WaitAsync(ct);
        throw new CliException(
            ExitCode.Failed,
            "A broker has failed.",
            ended.Exception?.InnerException?.Message ?? "The broker stopped unexpectedly.",
            "Fix the problem, then run the command again."
        );
    }

    public async ValueTask DisposeAsync()
    {
        // Each broker would warn that the others are gone.
        if (_nodes.Length > 1 && !_terminal.IsVerbose)
            Array.ForEach(_nodes, static node => node.Log.RaiseMinimumLevel(LogLevel.Error));
        var hasFailed = Brokers.Any(static broker => broker.Completion.IsFaulted);

        // The errors of a failed broker's shutdown would hide the cause.
        await Task.WhenAll(Brokers.Select(static broker => broker.StopAsync(DrainTimeout)))
            .ConfigureAwait(hasFailed ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None);
    }
}
