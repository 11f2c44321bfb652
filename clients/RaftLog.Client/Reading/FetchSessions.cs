using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;

namespace RaftLog.Client.Reading;

/// <summary>
/// Sends the fetches of one consumer or one reader call, with a <see cref="FetchSession"/> per broker. Not thread-safe,
/// except for closing.
/// </summary>
internal sealed class FetchSessions(ClientCore client, ConnectionSet connections)
{
    /// <summary>
    /// The longest wait for brokers to close their sessions. A broker evicts a session that stays open.
    /// </summary>
    private static readonly TimeSpan CloseWaitMax = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly ReadReplicas _readReplicas = new(client.Options);
    private readonly Dictionary<BrokerAddress, Source> _sources = [];
    private Task? _closing;

    private LeaderCalls Calls => field ??= new(client.Options, client.Metadata, connections, _readReplicas);

    /// <inheritdoc cref="ReadReplicas.TryGetSource"/>
    internal bool TryGetSource(ClusterView view, TopicPartition partition, out BrokerAddress source) =>
        _readReplicas.TryGetSource(view, partition, out source);

    /// <summary>Starts a fetch.</summary>
    /// <param name="leader">The source of the partitions; see <see cref="TryGetSource"/>.</param>
    /// <param name="cursors">
    /// All partitions that are wanted from this leader now, in the order of their <see cref="FetchRotation"/>.
    /// </param>
    /// <param name="positionOf">Returns a partition and its offset.</param>
    /// <param name="limits">The fetch limits. A new limit per partition applies once its offset changes.</param>
    /// <param name="ct">Cancels the wait for the response.</param>
    internal Fetch<TCursor> Start<TCursor>(
        BrokerAddress leader,
        TCursor[] cursors,
        Converter<TCursor, FetchPosition> positionOf,
        FetchLimits limits,
        CancellationToken ct
    )
    {
        var positions = Array.ConvertAll(cursors, positionOf);
        Source? source;
        lock (_gate)
        {
            if (!_sources.TryGetValue(leader, out source))
                _sources[leader] = source = new Source();
            source.Wanted = positions;
        }

        var rows = new List<FetchRow>(cursors.Length);
        var response = FetchAsync(leader, source, positions, limits, rows, ct);
        source.LastFetch = response;
        return new Fetch<TCursor>(leader, cursors, response, rows);
    }

    /// <summary>Frees the sessions at the brokers. Never fails; a second call returns the same task.</summary>
    internal Task CloseAsync()
    {
        lock (_gate)
            return _closing ??= CloseAllAsync();
    }

    /// <summary>
    /// Starts <see cref="CloseAsync"/> when a token is cancelled, so that it runs in parallel with the owner's last
    /// requests.
    /// </summary>
    internal FetchSessions CloseOn(CancellationToken closing)
    {
        // The callback's argument is not null: it is this object, which is passed to UnsafeRegister.
        closing.UnsafeRegister(static sessions => _ = ((FetchSessions)sessions!).CloseAsync(), this);
        return this;
    }

    private async Task<PooledResponse<FetchResponse>> FetchAsync(
        BrokerAddress leader,
        Source source,
        FetchPosition[] positions,
        FetchLimits limits,
        List<FetchRow> rows,
        CancellationToken ct
    )
    {
        // An abandoned fetch may still be in flight. Waiting for it costs no time, because a broker responds in order.
        await source.LastFetch.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            // Otherwise each short read of an idle topic would add a long poll for the next read to wait for.
            if (source.Wanted != positions)
                throw new OperationCanceledException("A later fetch has replaced this fetch.");
        }

        var session = source.Session;
        while (true)
        {
            var request = session.NewRequest(positions, limits);
            request.RackId = _readReplicas.Rack;
            PooledResponse<FetchResponse> response;
            try
            {
                response = await Calls
                    .RequestAsync<FetchRequest, FetchResponse>(
                        leader,
                        positions.Select(static p => p.Name),
                        request,
                        limits.WaitMax,
                        ct,
                        versionMax: session.VersionMax
                    )
                    .ConfigureAwait(false);
            }
            catch (CallFailedException) when (HasRedirect(positions))
            {
                _readReplicas.Suspend();
                throw;
            }

            session.HandleResponse(request, response.Body, rows);
            if (client.Options.ClientRack is not null)
            {
                foreach (var (index, row) in rows)
                    row.ErrorCode = _readReplicas.Update(client.Metadata.View, positions[index].Name, leader, row);
            }

            if (!FetchSession.IsRejected(request, response.Body))
                return response;
            response.Dispose();
        }
    }

    private bool HasRedirect(FetchPosition[] positions) =>
        Array.Exists(positions, p => _readReplicas.TryGetFollower(client.Metadata.View, p.Name, out _));

    private async Task CloseAllAsync()
    {
        // Use the system clock, so that disposal also completes under a frozen test clock.
        using var limit = new CancellationTokenSource(CloseWaitMax);
        var closes = new List<Task>();
        foreach (var (leader, source) in _sources)
        {
            var session = source.Session;

            // Use another connection. On the fetch connection, the close request would queue behind a fetch that is
            // waiting for records.
            if (session.Close() is { } request)
                closes.Add(client.Probes.NotifyAsync<FetchRequest, FetchResponse>(leader, request, session.VersionMax));
        }

        await Task.WhenAll(closes).WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>The fetches from one broker. All but the latest fetch are completed or abandoned.</summary>
    private sealed class Source
    {
        internal FetchSession Session { get; } = new();

        internal Task LastFetch { get; set; } = Task.CompletedTask;

        /// <summary>The partitions of the latest fetch. Guarded by the lock.</summary>
        internal FetchPosition[] Wanted { get; set; } = [];
    }
}
