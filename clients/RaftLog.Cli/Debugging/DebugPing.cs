using System.Diagnostics;
using RaftLog.Cli.Clusters;
using RaftLog.Client.Connections;
using RaftLog.Protocol.Messages;

namespace RaftLog.Cli.Debugging;

/// <summary><c>raftlog debug ping</c></summary>
internal sealed class DebugPing : Verb
{
    private const int CountDefault = 5;

    private readonly Option<int?> _count = Values.Number(
        "--count",
        $"The number of requests per broker. Default: {CountDefault}.",
        1,
        100_000,
        "-n"
    );

    public DebugPing()
        : base(
            "ping",
            "Measure the round-trip time to each broker's advertised address.",
            "raftlog debug ping",
            "raftlog debug ping -n 100"
        ) => Add(_count);

    internal override async Task RunAsync(Invocation run)
    {
        var client = await run.ConnectAsync();
        var brokers = (await client.Admin.DescribeClusterAsync(run.Token)).Brokers;
        var results = await Task.WhenAll(
            brokers.Select(broker => PingAsync(client, broker, run.Get(_count) ?? CountDefault, run.Token))
        );
        run.Output.List("PingList", results.Select(RowOf), "No broker has registered yet.");
        if (results.Where(static result => result.Problem is not null).ToList() is not [var first, ..] failed)
            return;
        throw new CliException(
            ExitCode.CannotConnect,
            $"{failed.Count} of {DisplayFormat.Count(brokers.Count, "broker")} cannot be reached.",
            $"Broker {first.Broker.Id}: {first.Problem}",
            first.Broker.IsFenced
                ? "Start the broker."
                : "Clients connect to a broker's advertised address, not to --bootstrap-servers. Check that the address is reachable from this machine."
        );
    }

    /// <summary>Bypasses the client's retries, which would hide connection problems.</summary>
    private static async Task<PingResult> PingAsync(
        RaftLogClient client,
        BrokerDescription broker,
        int count,
        CancellationToken ct
    )
    {
        var (address, times) = (new BrokerAddress(broker.Host, broker.Port), new List<TimeSpan>());
        try
        {
            // The first request is not timed, because it may have to connect and authenticate.
            for (var i = 0; i <= count; i++)
            {
                var start = Stopwatch.GetTimestamp();
                using var response = await client.Core.Calls.RequestAsync<ApiVersionsRequest, ApiVersionsResponse>(
                    address,
                    BrokerApiVersions.NewRequest(),
                    client.Options.ConnectTimeout,
                    ct
                );
                if (i > 0)
                    times.Add(Stopwatch.GetElapsedTime(start));
            }

            return new PingResult(broker, [.. times.Order()], null);
        }
        catch (CallFailedException e)
        {
            return new PingResult(broker, [.. times.Order()], Failures.ReplaceOptionNames(e.Problem.Description));
        }
    }

    private static Row RowOf(PingResult result)
    {
        return new Row
        {
            { "id", result.Broker.Id },
            { "address", ClusterRows.AddressOf(result.Broker) },
            { "answers", result.Times.Length },
            { "minMs", At(0) },
            { "medianMs", At(result.Times.Length / 2) },
            { "maxMs", At(result.Times.Length - 1) },
            { "problem", result.Problem },
        };

        TimeSpan? At(int rank) => result.Times.Length == 0 ? null : result.Times[rank];
    }

    /// <summary>A broker's response times in ascending order, and the error that ended the pings, if any.</summary>
    private sealed record PingResult(BrokerDescription Broker, TimeSpan[] Times, string? Problem);
}
