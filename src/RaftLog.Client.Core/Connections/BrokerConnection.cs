using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using RaftLog.Client.Connections.Security;

namespace RaftLog.Client.Connections;

/// <summary>
/// A connection to one broker. Requests are pipelined in call order, and requests queued during a write are sent
/// together. The broker responds in the same order. Thread-safe.
/// </summary>
/// <remarks>
/// Any connection error closes the connection and fails all its calls, because responses can no longer be matched to
/// requests.
/// </remarks>
internal sealed partial class BrokerConnection : IDisposable
{
    private const int SendBytesMax = 1 << 20;
    private const int RetainedBufferBytesMax = 4 << 20;

    private readonly Lock _gate = new();
    private readonly Queue<PendingCall> _unsent = new();
    private readonly Queue<PendingCall> _unsentSasl = new();
    private readonly Queue<PendingCall> _inFlight = new();
    private readonly Stream _stream;
    private readonly BrokerAddress _address;
    private readonly ConnectionServices _services;
    private readonly RequestHeader _header;
    private ArrayBufferWriter<byte> _output = new();
    private BrokerApiVersions? _versions;
    private Problem? _closeReason;
    private int _lastCorrelationId;
    private bool _isSending;
    private bool _isAuthenticating;
    private bool _hasServedRequest;
    private ITimer? _reauthenticationTimer;

    private BrokerConnection(Stream stream, BrokerAddress address, ConnectionServices services)
    {
        (_stream, _address, _services) = (stream, address, services);
        _header = new RequestHeader { ClientId = services.Options.ClientId };
        _frames = new FrameReceiver(stream, services.Frames);
        _timeoutTimer = Time.CreateTimer(
            static state => ((BrokerConnection)state!).CheckTimeouts(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        _watchdog = CreateWatchdog();
    }

    /// <summary>False once the connection is closed and every call would fail.</summary>
    internal bool IsOpen => Volatile.Read(ref _closeReason) is null;

    internal BrokerApiVersions Versions => _versions!; // negotiated before OpenAsync returns

    internal BrokerAddress Address => _address;

    /// <summary>Connects, negotiates API versions, and authenticates if SASL is configured.</summary>
    /// <inheritdoc cref="BrokerConnector.ConnectAsync"/>
    /// <exception cref="CallFailedException">The endpoint is unreachable or is not a Kafka broker.</exception>
    internal static async Task<BrokerConnection> OpenAsync(
        BrokerAddress address,
        ConnectionServices services,
        Action accepted,
        CancellationToken ct
    )
    {
        Stream stream;
        try
        {
            stream = await BrokerConnector.ConnectAsync(address, services.Options, accepted, ct).ConfigureAwait(false);
        }
        catch (CallFailedException e) when (services.HasConnected && e.Problem.Cause is TlsFileException)
        {
            // The certificates were usable before, so a renewal is probably replacing their files one at a time.
            throw new CallFailedException(e.Problem with { Remedy = null }, mayHaveArrived: false);
        }

        services.HasConnected = true;
        var connection = new BrokerConnection(stream, address, services);
        if (services.Options.OpenStream is null)
            connection.StartReceiving();
        else
            _ = connection.ReceiveAsync();
        try
        {
            connection._versions = await connection.NegotiateAsync(ct).ConfigureAwait(false);
            if (services.Options.Sasl is not null)
                await connection.AuthenticateAsync(ct).ConfigureAwait(false);
            connection.CheckIdle();
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Sends a request in the highest version that both sides support, and waits for the response.</summary>
    /// <param name="request">The request.</param>
    /// <param name="timeout">The response timeout.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <param name="leaderDetector">
    /// Ends the wait early if the leader changes; null if the request is not for a partition leader.
    /// </param>
    /// <param name="versionMax">See <see cref="PendingCall.VersionMax"/>.</param>
    /// <exception cref="CallFailedException">No response arrived.</exception>
    /// <exception cref="OperationCanceledException">
    /// <paramref name="ct"/> was cancelled. The broker may still process the request.
    /// </exception>
    internal ValueTask<PooledResponse<TResponse>> CallAsync<TRequest, TResponse>(
        TRequest request,
        TimeSpan timeout,
        CancellationToken ct,
        ILeaderChangeDetector? leaderDetector = null,
        short versionMax = short.MaxValue
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var call = new AwaitedCall(TRequest.Api, request)
        {
            Timeout = timeout,
            LeaderDetector = leaderDetector,
            VersionMax = versionMax,
        };
        var response = AwaitAsync<TResponse>(call, ct);
        Send(call);
        return response;
    }

    /// <summary>
    /// Sends a request in the highest version that both sides support. The call may complete before this method
    /// returns.
    /// </summary>
    internal void Send(PendingCall call)
    {
        Invariant.Check(_versions is not null);
        if (
            !_versions.TryChoose(
                call.Api,
                out var version,
                out var problem,
                Math.Min(call.VersionMax, BrokerApiVersions.VersionMaxOf(call.Request))
            )
        )
        {
            call.Fail(new Problem(ErrorCode.UnsupportedVersion, _address.ToString(), problem), mayHaveArrived: false);
            return;
        }

        try
        {
            // Detect encoding errors now. Once the request is queued, such an error would close the connection.
            call.Request.ComputeSize(version);
        }
        catch (MessageNotEncodableException e)
        {
            call.Fail(new Problem(ErrorCode.InvalidRequest, _address.ToString(), e.Message), mayHaveArrived: false);
            return;
        }

        call.Version = version;
        Enqueue(call);
    }

    /// <summary>Decodes a response. Closes the connection if the response is malformed.</summary>
    /// <exception cref="CallFailedException">The response is malformed.</exception>
    internal TResponse Decode<TResponse>(Payload frame, ApiKey api, short version)
        where TResponse : class, IWireMessage
    {
        // The body is not null when TryDecode returns Done.
        if (ResponseDecoder.TryDecode(frame.Memory, api, version, out _, out var body) == DecodeStatus.Done)
        {
            if (body is IThrottledResponse throttled)
                Throttle(api, throttled.ThrottleTimeMs);
            return (TResponse)body!;
        }

        var problem = new Problem(
            ErrorCode.NetworkException,
            _address.ToString(),
            $"The broker sent a malformed {api} response."
        );
        Close(problem);
        throw new CallFailedException(problem, mayHaveArrived: true);
    }

    public void Dispose() =>
        Close(new Problem(ErrorCode.NetworkException, _address.ToString(), "The client closed the connection."));

    private async Task<BrokerApiVersions> NegotiateAsync(CancellationToken ct)
    {
        var request = BrokerApiVersions.NewRequest();
        var version = MessageTable.Get(ApiKey.ApiVersions).Versions.Highest;
        var response = await RequestVersionsAsync(request, version, ct).ConfigureAwait(false);
        if (response.ErrorCode == ErrorCode.UnsupportedVersion)
        {
            // An older broker returns its supported versions (KIP-511) or an empty list.
            var own = response.ApiKeys.Find(static a => a.ApiKey == (short)ApiKey.ApiVersions)?.MaxVersion ?? 0;
            response = await RequestVersionsAsync(request, Math.Min(own, version), ct).ConfigureAwait(false);
        }

        return response.ErrorCode == ErrorCode.None
            ? new BrokerApiVersions(response)
            : throw new CallFailedException(
                new Problem(response.ErrorCode, _address.ToString()),
                mayHaveArrived: false
            );
    }

    private async Task<ApiVersionsResponse> RequestVersionsAsync(
        ApiVersionsRequest request,
        short version,
        CancellationToken ct
    )
    {
        const int ErrorAt = sizeof(int);
        using var call = new AwaitedCall(ApiKey.ApiVersions, request)
        {
            Timeout = _services.Options.ConnectTimeout,
            Version = version,
        };
        var response = call.WaitAsync(ct);
        Enqueue(call);
        var frame = await response.ConfigureAwait(false);
        try
        {
            // An UNSUPPORTED_VERSION response is always encoded as version 0.
            var isUnsupported =
                frame.Length >= ErrorAt + sizeof(short)
                && BinaryPrimitives.ReadInt16BigEndian(frame.Span[ErrorAt..]) == (short)ErrorCode.UnsupportedVersion;
            return Decode<ApiVersionsResponse>(frame, ApiKey.ApiVersions, isUnsupported ? (short)0 : version);
        }
        finally
        {
            frame.Release();
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<PooledResponse<TResponse>> AwaitAsync<TResponse>(AwaitedCall call, CancellationToken ct)
        where TResponse : class, IWireMessage
    {
        using (call)
        {
            var frame = await call.WaitAsync(ct).ConfigureAwait(false);
            try
            {
                return new PooledResponse<TResponse>(Decode<TResponse>(frame, call.Api, call.Version), frame);
            }
            catch
            {
                frame.Release();
                throw;
            }
        }
    }

    private void Enqueue(PendingCall call)
    {
        Problem? closeReason;
        bool needsReader;
        lock (_gate)
        {
            closeReason = _closeReason;
            needsReader = _handoff.Replace(Environment.CurrentManagedThreadId);
            if (closeReason is null)
            {
                SetDeadline(call);
                (IsSasl(call) ? _unsentSasl : _unsent).Enqueue(call);
            }
        }

        if (needsReader)
            StartReceiving();
        if (closeReason is null)
            StartSending();
        else
            call.Fail(closeReason, mayHaveArrived: false);
    }

    private static bool IsSasl(PendingCall call) => call.Api is ApiKey.SaslHandshake or ApiKey.SaslAuthenticate;

    private void StartSending()
    {
        lock (_gate)
        {
            if (_isSending)
                return;
            _isSending = true;
        }

        _ = SendAllAsync();
    }

    /// <summary>
    /// Authenticates and schedules reauthentication before the session expires (KIP-368). New requests are held back
    /// during the exchange. In-flight requests still complete, so calls are only briefly delayed.
    /// </summary>
    private async Task AuthenticateAsync(CancellationToken ct)
    {
        // Reauthenticate late in the session, with jitter so that connections do not all do so at once.
        var part = 0.8 + (_services.Options.NextRandom(100) / 1000.0);
        var options = _services.Options;
        lock (_gate)
            _isAuthenticating = true;
        var lifetime = await SaslClientAuthenticator.RunAsync(this, _services, ct).ConfigureAwait(false);
        lock (_gate)
        {
            _isAuthenticating = false;
            _reauthenticationTimer?.Dispose();
            _reauthenticationTimer =
                lifetime is { } time && _closeReason is null
                    ? options.TimeProvider.CreateTimer(
                        static state => _ = ((BrokerConnection)state!).ReauthenticateAsync(),
                        this,
                        time * part,
                        Timeout.InfiniteTimeSpan
                    )
                    : null;
        }

        StartSending();
    }

    private async Task ReauthenticateAsync()
    {
        try
        {
            await AuthenticateAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Error boundary: a timer has no caller, so report the error to the pending calls.
            Close(e is CallFailedException call ? call.Problem : ConnectionLost(e));
        }
    }

    private async Task SendAllAsync()
    {
        try
        {
            while (EncodeUnsent())
                await _stream.WriteAsync(_output.WrittenMemory).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Error boundary: this loop is not awaited, and pending calls would hang unless they are failed.
            Close(ConnectionLost(e));
        }
    }

    /// <summary>
    /// Encodes the queued requests. Returns false if there are none; the next call then restarts the send loop.
    /// </summary>
    private bool EncodeUnsent()
    {
        if (_output.Capacity > RetainedBufferBytesMax)
            _output = new ArrayBufferWriter<byte>();
        else
            _output.ResetWrittenCount();
        while (_output.WrittenCount < SendBytesMax)
        {
            PendingCall? call;
            lock (_gate)
            {
                var isHeld = _isAuthenticating || _throttledUntil != 0;
                if (!_unsentSasl.TryDequeue(out call) && (isHeld || !_unsent.TryDequeue(out call)))
                {
                    _isSending = _output.WrittenCount > 0;
                    return _isSending;
                }

                // Register the call before writing it, so that the reader thread can match the response.
                call.CorrelationId = ++_lastCorrelationId;
                _inFlight.Enqueue(call);
            }

            (_header.RequestApiKey, _header.RequestApiVersion, _header.CorrelationId) = (
                call.Api,
                call.Version,
                call.CorrelationId
            );
            FrameEncoder.WriteRequest(_output, _header, call.Request);
        }

        return true;
    }

    private Problem ConnectionLost(Exception cause)
    {
        // Brokers silently close connections that use the wrong security protocol, so suggest a likely cause.
        var hint = "";
        var isDisconnect = cause is EndOfStreamException or IOException { InnerException: SocketException };
        if (_versions is null && _services.Options.Tls is { Enabled: true } tls)
            hint = $" {tls.AdviceOnClose()}";
        else if (_versions is null && isDisconnect)
            hint = " If the listener uses TLS, set Tls in the client's options.";
        else if (!_hasServedRequest && isDisconnect && _services.Options.Sasl is null)
            hint = " If the listener requires SASL authentication, set Sasl in the client's options.";

        // Only the innermost exception names a TLS alert.
        var reason =
            isDisconnect || cause.InnerException is null
                ? cause.Message
                : $"{cause.GetBaseException().Message.TrimEnd('.')}.";
        var detail = $"The connection was lost: {reason}{hint}";
        return new Problem(
            ErrorCode.NetworkException,
            _address.ToString(),
            detail,
            cause,
            (cause as InvalidFrameException)?.Remedy
        );
    }

    /// <summary>Closes the connection and fails its calls.</summary>
    /// <param name="problem">The reason.</param>
    /// <param name="ifIdleAt">
    /// If set, the connection is closed only if it has exceeded the idle limit at this timestamp.
    /// </param>
    private void Close(Problem problem, long? ifIdleAt = null)
    {
        PendingCall[] unsent;
        PendingCall[] inFlight;
        lock (_gate)
        {
            if (_closeReason is not null || (ifIdleAt is { } now && !IsIdle(now)))
                return;
            _closeReason = problem;
            unsent = [.. _unsentSasl, .. _unsent];
            inFlight = [.. _inFlight];
            _unsentSasl.Clear();
            _unsent.Clear();
            _inFlight.Clear();
            _reauthenticationTimer?.Dispose();
            _timeoutTimer.Dispose();
            _watchdog.Dispose();
        }

        _stream.Dispose();
        foreach (var call in inFlight)
            call.Fail(problem, mayHaveArrived: true);
        foreach (var call in unsent)
            call.Fail(problem, mayHaveArrived: false);
    }
}
