using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Time;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>
/// An in-flight Fetch request. Reads its partitions and responds if there is enough data. Otherwise waits, without
/// polling, until a partition changes or the maximum wait expires (KP-27).
/// </summary>
/// <remarks>
/// Every event sets a signal bit. A signal starts a worker only if the operation is idle, so only one thread runs the
/// operation at a time. The socket thread runs the first pass. Later passes run on the changed partition's thread if
/// there is little to send, on an I/O thread for disk reads, and otherwise on the thread pool. A signal that arrives
/// during a pass causes another pass.
/// </remarks>
internal sealed class FetchOperation : Deadline, IPartitionWatcher, IPendingWork, IThreadPoolWorkItem, IBatchedSend
{
    private const int Working = 1;
    private const int Changed = 2;
    private const int WaitEnded = 4;
    private const int Abandoned = 8;

    /// <summary>Limits the work done inline on a partition's thread to about the cost of two thread wake-ups.</summary>
    private const int BorrowedPartitionsMax = 128;
    private const int BorrowedBytesMax = 64 << 10;

    /// <summary>The maximum record bytes per response under high memory pressure.</summary>
    private const int LowMemoryBytesMax = 64 << 10;

    /// <summary>
    /// The maximum record bytes per response while memory is exhausted. Even the first batch must fit.
    /// </summary>
    private const int ExhaustedBytesMax = 8 << 10;

    /// <summary>
    /// The longest wait for free memory or for room in the disk read queue, neither of which wakes a fetch. The fetch
    /// then tries once more and responds.
    /// </summary>
    internal static readonly TimeSpan ResourceWait = TimeSpan.FromMilliseconds(100);

    private readonly FetchDependencies _dependencies;
    private readonly RequestContext _context;
    private readonly bool _hasRack;
    private readonly FetchPlan _plan;
    private readonly FetchSessionCache _sessions;
    private readonly ImmutableSortedSet<StandardAcl> _acls;
    private readonly int _bytesMax;
    private readonly bool _onlyStable;
    private readonly bool _isThrottled;
    private TimeSpan _maxWait;
    private int _bytesMin;
    private RemoteReads? _remoteReads;
    private int _signals = Working;
    private int _seen;
    private long _reservedBytes;
    private bool _hasWaitEnded;
    private bool _isParked;
    private bool _awaitsResource;
    private bool _isFinished;
    private bool _isThreadBorrowed;

    internal FetchOperation(
        FetchDependencies dependencies,
        FetchSessionCache sessions,
        RequestContext context,
        FetchRequest request,
        FetchPlan plan,
        ImmutableSortedSet<StandardAcl> acls
    )
    {
        _acls = acls;
        _dependencies = dependencies;
        _sessions = sessions;
        _context = context;
        _plan = plan;
        _bytesMax = Math.Clamp(request.MaxBytes, 0, dependencies.Options.ResponseBytesMax);
        if (dependencies.Quotas.AreSet)
        {
            var allowed = dependencies.Quotas.FetchBytesMax(context, Math.Max(_bytesMax, 1));
            _isThrottled = allowed == 0;
            _bytesMax = Math.Min(_bytesMax, allowed);
        }

        _bytesMin = Math.Min(request.MinBytes, Math.Min(_bytesMax, FetchOptions.SmallResponseBytes));
        _maxWait = TimeSpan.FromMilliseconds(Math.Max(request.MaxWaitMs, 0));
        _hasRack = request.RackId.Length > 0;
        _onlyStable = request.IsolationLevel == 1;
        _hasWaitEnded = _isThrottled || _maxWait == TimeSpan.Zero || (plan.Session?.Count ?? plan.Targets.Count) == 0;
    }

    internal RemoteReads RemoteReads => _remoteReads ??= new RemoteReads(() => Signal(Changed));

    /// <summary>
    /// Returns the record bytes that a response may hold. Under memory pressure, a small response still lets the
    /// consumer make progress.
    /// </summary>
    internal static int BytesAvailable(RequestContext context, MemoryPressure pressure) =>
        pressure switch
        {
            MemoryPressure.Exhausted => ExhaustedBytesMax,
            MemoryPressure.High => LowMemoryBytesMax,
            _ => context.ResponseBytesAvailable,
        };

    /// <summary>Runs the first pass, on the socket thread.</summary>
    internal void Start()
    {
        _plan.Session?.Idle.SetFetch(this);
        Work();
    }

    public void PartitionChanged(Partition partition, bool isOnlyWatcher)
    {
        if (!isOnlyWatcher || _plan.Listed.Count > BorrowedPartitionsMax)
        {
            Signal(Changed);
        }
        else if (Interlocked.Or(ref _signals, Changed) == 0)
        {
            _isThreadBorrowed = true;
            if (!SendBatch.TryDefer(this))
                Work();
        }
    }

    void IBatchedSend.Send() => Work();

    public void Abandon() => Signal(Abandoned);

    public void CompleteEarly() => Signal(WaitEnded);

    public void Execute()
    {
        _isThreadBorrowed = false;
        Work();
    }

    protected override void Expired() => Signal(WaitEnded);

    private void Signal(int signal)
    {
        if (Interlocked.Or(ref _signals, signal) == 0)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    private void Work()
    {
        try
        {
            do
            {
                // Clear the Changed bit first, or a partition change during this pass would leave the bits unchanged
                // and be missed.
                Interlocked.Or(ref _signals, Working);
                _seen = Interlocked.And(ref _signals, ~Changed) & ~Changed;
                if (!_isFinished && !HandleSignals())
                    return;
            } while (Interlocked.CompareExchange(ref _signals, 0, _seen) != _seen);
        }
#pragma warning disable CA1031 // The request's exception boundary on continuation threads.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Fail(e);
        }
    }

    /// <summary>Continues on a thread that may block.</summary>
    private void WorkOnDisk()
    {
        try
        {
            _isThreadBorrowed = false;
            var started = _dependencies.Time.GetTimestamp();
            ReadPartitions(mayBlock: true);
            if (_dependencies.Quotas.AreSet)
                _dependencies.Quotas.RecordRequestTime(_context, _dependencies.Time.GetElapsedTime(started));
            if (Interlocked.CompareExchange(ref _signals, 0, _seen) != _seen)
                Work();
        }
#pragma warning disable CA1031 // As above.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Fail(e);
        }
    }

    /// <returns>False if the work was handed to another thread.</returns>
    private bool HandleSignals()
    {
        if ((_seen & Abandoned) != 0)
        {
            Finish();
            _context.CompleteWithoutResponse();
            return true;
        }

        _hasWaitEnded |= (_seen & WaitEnded) != 0;
        foreach (var target in _plan.ActivateWoken())
        {
            if (_isParked)
                target.Partition?.Watch(this);
        }

        return ReadPartitions(mayBlock: false);
    }

    /// <returns>False if the work was handed to another thread.</returns>
    private bool ReadPartitions(bool mayBlock)
    {
        var pressure = _context.MemoryPressure;
        var bytesMax = Math.Min(_bytesMax, BytesAvailable(_context, pressure));
        if (pressure == MemoryPressure.Exhausted)
            return ReadFromMemory(bytesMax, hasHardByteLimit: true);
        var isMemoryShort = pressure == MemoryPressure.High;
        var reader = new FetchReader(bytesMax, _onlyStable, mayBlock)
        {
            HasHardByteLimit = _isThrottled,
            Operation = this,
            RetainedBytesMax = _dependencies.Options.RetainedBytesMax,
        };
        var claimed = mayBlock ? _context.Claim(bytesMax) : 0;
        foreach (var target in _plan.Targets)
            reader.Read(target);
        _context.Hold(-claimed);
        if (_remoteReads is { ArePending: true })
            WaitForRemoteReads();
        if (reader.NeedsDisk && !mayBlock)
        {
            ReleaseAll();
            Reserve(Math.Min(bytesMax, FetchOptions.SmallResponseBytes));
            return !_dependencies.Blocking.TryRun(new DiskWork(this)) && ReadFromMemory(bytesMax, _isThrottled);
        }

        if (_isThreadBorrowed && reader.Bytes > BorrowedBytesMax)
        {
            ReleaseAll();
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            return false;
        }

        if (
            _hasWaitEnded
            || reader.HasErrorOrDivergence
            || reader.BytesReady >= (isMemoryShort ? Math.Min(_bytesMin, 1) : _bytesMin)
        )
            Respond();
        else
            Park();
        return true;
    }

    /// <summary>
    /// Makes the fetch respond as soon as it has any batch, and gives the object store time to deliver one.
    /// </summary>
    private void WaitForRemoteReads()
    {
        _bytesMin = 1;
        if (!_isParked && _maxWait < RemoteReads.WaitMin)
            (_maxWait, _hasWaitEnded) = (RemoteReads.WaitMin, false);
    }

    /// <summary>Serves only cached batches, because memory is exhausted or the disk read queue is full.</summary>
    private bool ReadFromMemory(int bytesMax, bool hasHardByteLimit)
    {
        var reader = new FetchReader(bytesMax, _onlyStable, mayBlock: false)
        {
            HasHardByteLimit = hasHardByteLimit,
            RetainedBytesMax = _dependencies.Options.RetainedBytesMax,
        };
        foreach (var target in _plan.Targets)
            reader.Read(target);
        if (_hasWaitEnded || reader.HasErrorOrDivergence || reader.Bytes > 0)
        {
            Respond();
            return true;
        }

        Park();
        if (_awaitsResource || _maxWait <= ResourceWait || (reader.BytesReady == 0 && !reader.NeedsDisk))
            return true;
        _awaitsResource = true;
        if (_dependencies.Deadlines.Cancel(this))
            _dependencies.Deadlines.Add(this, ResourceWait);
        return true;
    }

    private void Park()
    {
        ReleaseAll();
        Reserve(0);
        if (_isParked)
            return;
        _isParked = true;
        foreach (var target in _plan.Targets)
            target.Partition?.Watch(this);
        _dependencies.Deadlines.Add(this, _maxWait);
        _context.SetPendingWork(this);

        // A partition may have changed between the read and the watch registration.
        foreach (var target in _plan.Targets)
        {
            if (target.Partition is null || target.IsStillAtEnd || target.Partition.Status == target.Status)
                continue;
            Interlocked.Or(ref _signals, Changed);
            return;
        }
    }

    private void Respond()
    {
        if (!ReferenceEquals(_acls, _dependencies.Cluster.Image.Acls))
            Reauthorize();
        if (_dependencies.Taps.AreOpen)
            ReportToTaps();
        if (!_plan.IsIncremental && _plan.IsAllWithheld)
        {
            RespondAsThrottled();
            return;
        }

        var builder = new FetchResponseBuilder(
            _dependencies.Leadership,
            _dependencies.Metrics,
            _context.Client.Listener,
            _context.Version,
            _onlyStable,
            expectedRows: _plan.IsIncremental ? 0 : _plan.Listed.Count
        )
        {
            HasRack = _hasRack,
        };
        long bytes = 0,
            retainedBytes = 0;
        foreach (var target in _plan.Listed)
        {
            if (_plan.IsIncremental && !target.HasChanges)
                continue;
            bytes += target.Bytes;
            retainedBytes += target.Batches?.RetainedBytes ?? 0;
            if (_plan.Session is not null && target.EmptyRow is null)
                target.MarkSent();
            builder.Add(target);
        }

        builder.Response.SessionId = _plan.Session?.Id ?? 0;
        Reserve(bytes);
        _context.Hold(retainedBytes);
        if (_dependencies.Quotas.AreSet)
            _dependencies.Quotas.RecordFetched(_context, bytes);
        Finish();
        builder.Respond(_context);
    }

    /// <summary>
    /// Responds to a full fetch without any partition, as Kafka does for a throttled client (KIP-219). Java clients
    /// accept no other omission from a full response, require a throttle time, and ignore the session id.
    /// </summary>
    private void RespondAsThrottled()
    {
        if (_plan.Session is { } session)
            _sessions.Discard(session);
        Reserve(0);
        if (_dependencies.Quotas.AreSet)
            _dependencies.Quotas.RecordFetched(_context, 0);
        Finish();
        _context.Respond(new FetchResponse { ThrottleTimeMs = 1 });
    }

    private void ReportToTaps()
    {
        var client = ClientName.Of(_context);
        foreach (var target in _plan.Targets)
        {
            if (target.Group is not { } group)
                continue;
            var deniedGroup = target is { Error: ErrorCode.TopicAuthorizationFailed, KnownName: { } topic }
                ? _context.Client.FindDecidingGroup(
                    _dependencies.Cluster.Image.Acls,
                    AclOperation.Read,
                    AclResource.Topic,
                    topic
                )
                : null;
            _dependencies.Taps.Fetched(
                client,
                group,
                new(target.Query.FetchOffset, target.Bytes > 0, target.Error, deniedGroup)
            );
        }
    }

    /// <summary>
    /// Rechecks the ACLs, so that a waiting fetch returns no records after the client's access is revoked.
    /// </summary>
    private void Reauthorize()
    {
        foreach (var target in _plan.Listed)
        {
            if (
                target.Partition is { } partition
                && !_dependencies.Authorizer.Allows(
                    _context,
                    AclOperation.Read,
                    AclResource.Topic,
                    partition.Name.Topic
                )
            )
                target.MarkUnauthorized();
        }
    }

    private void Fail(Exception exception)
    {
        RequestLog.RequestFailed(_dependencies.Logger, _context.Api, _context.Version, _context.Client, exception);
        Finish();
        _context.RecordError(ErrorCode.UnknownServerError);
        _context.Respond(FetchResponseBuilder.Failed(_plan, ErrorCode.UnknownServerError));
    }

    private void Finish()
    {
        _isFinished = true;
        _remoteReads?.Abandon();
        ReleaseAll();
        if (_isParked)
        {
            _dependencies.Deadlines.Cancel(this);
            foreach (var target in _plan.Targets)
                target.Partition?.Unwatch(this);
        }

        if (_plan.Session is { } session)
            _sessions.Return(session);
    }

    private void ReleaseAll()
    {
        foreach (var target in _plan.Targets)
            target.Release();
    }

    /// <summary>
    /// Charges the response's actual or expected bytes against the connection's limit on unsent bytes.
    /// </summary>
    private void Reserve(long bytes)
    {
        _context.Retain(bytes - _reservedBytes);
        _reservedBytes = bytes;
    }

    private sealed class DiskWork(FetchOperation operation) : IThreadPoolWorkItem
    {
        public void Execute() => operation.WorkOnDisk();
    }
}
