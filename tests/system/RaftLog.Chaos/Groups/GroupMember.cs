using System.Globalization;

namespace RaftLog.Chaos.Groups;

/// <summary>
/// A group member of any client library, in a separate process so that it can be killed. The member consumes and
/// commits in a loop, prints a line for each event, and leaves the group when stdin closes.
/// </summary>
/// <remarks>
/// <code>
/// A TIME PARTITION,...             the full assignment in the latest generation; may be empty
/// D TIME PARTITION FROM TO         offsets [FROM, TO) were delivered; printed before the commit
/// committed
/// C TIME PARTITION:POSITION,...    it is about to commit
/// K TIME PARTITION:POSITION,...    the commit was acknowledged
/// R TIME                           the client failed and restarts as a new member
/// E TEXT                           a non-fatal error
/// </code>
/// TIME is in nanoseconds of the monotonic clock.
/// </remarks>
internal sealed class GroupMember : IDisposable
{
    private static readonly TimeSpan EndMax = TimeSpan.FromSeconds(60);

    private readonly Lock _gate = new();
    private readonly HashSet<int> _held = [];
    private readonly Dictionary<(int Partition, long Position), long> _underWay = [];
    private readonly Dictionary<int, long> _committedAt = [];
    private readonly int _actor;
    private readonly GroupHistory _history;
    private readonly ChildProcess _process;
    private readonly string _log;
    private volatile string? _failure;
    private volatile bool _isEnding;
    private int _restarts;

    /// <param name="actor">An id that is unique to this member process.</param>
    /// <param name="name">The member's name in messages.</param>
    /// <param name="history">The group's history.</param>
    /// <param name="command">The program and its arguments.</param>
    /// <param name="log">The file for output other than event lines.</param>
    internal GroupMember(int actor, string name, GroupHistory history, IReadOnlyList<string> command, string log)
    {
        (_actor, Name, _history, _log) = (actor, name, history, log);
        _process = new ProcessCommand(command).Start(Hear, Note);
    }

    /// <summary>The member's name in messages.</summary>
    internal string Name { get; }

    /// <summary>The reason that the process exited unexpectedly or failed to exit; otherwise null.</summary>
    internal string? Failure => _failure ?? (_process.HasExited && !_isEnding ? "its process ended by itself" : null);

    /// <summary>The number of client restarts after fatal errors.</summary>
    internal int Restarts => Volatile.Read(ref _restarts);

    /// <summary>The partitions that this member considers assigned to it.</summary>
    internal IReadOnlyList<int> Held
    {
        get
        {
            lock (_gate)
                return [.. _held.Order()];
        }
    }

    /// <summary>
    /// True when the member owns the partition and has an acknowledged commit that was sent after
    /// <paramref name="since"/>.
    /// </summary>
    internal bool CommittedSince(int partition, long since)
    {
        lock (_gate)
            return _held.Contains(partition) && _committedAt.GetValueOrDefault(partition) > since;
    }

    /// <summary>Sends SIGKILL and waits until all of the process's output has been read.</summary>
    internal void Kill()
    {
        ExpectExit();
        _process.Kill();
        _process.WaitForExit(Timeout.InfiniteTimeSpan);
    }

    /// <summary>Makes the member leave the group and exit.</summary>
    internal async Task LeaveAsync()
    {
        ExpectExit();
        _process.Input.Close();
        try
        {
            await _process.WaitForExitAsync(EndMax);
        }
        catch (TimeoutException)
        {
            _failure ??= "it did not end";
            Kill();
        }
    }

    public void Dispose()
    {
        ExpectExit();
        _process.Dispose();
    }

    private void ExpectExit()
    {
        _failure = Failure;
        _isEnding = true;
    }

    private static IEnumerable<(int Partition, long Position)> Positions(string text) =>
        text.Split(',')
            .Select(static pair => pair.Split(':'))
            .Select(static pair => (Partition(pair[0]), Number(pair[1])));

    private static int Partition(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private void Hear(string line)
    {
        switch (line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            case ["A", var at, .. var given]:
                Hold(Number(at), given.Length == 0 ? [] : [.. given[0].Split(',').Select(Partition)]);
                break;
            case ["D", var at, var partition, var from, var to]:
                Record(Number(at), GroupEventKind.Delivered, Partition(partition), Number(from), Number(to));
                break;
            case ["C", var at, var positions]:
                foreach (var (partition, position) in Positions(positions))
                    Committing(Number(at), partition, position);
                break;
            case ["K", var at, var positions]:
                foreach (var (partition, position) in Positions(positions))
                    Committed(Number(at), partition, position);
                break;
            case ["R", _]:
                Interlocked.Increment(ref _restarts);
                break;
            default:
                Note(line);
                break;
        }
    }

    private void Hold(long at, List<int> given)
    {
        lock (_gate)
        {
            _held.Clear();
            _held.UnionWith(given);
        }

        foreach (var partition in given)
            Record(at, GroupEventKind.Assigned, partition, 0, 0);
    }

    private void Committing(long at, int partition, long position)
    {
        lock (_gate)
            _underWay[(partition, position)] = at;
        Record(at, GroupEventKind.Committing, partition, 0, position);
    }

    private void Committed(long at, int partition, long position)
    {
        lock (_gate)
        {
            if (_underWay.Remove((partition, position), out var sentAt))
                _committedAt[partition] = sentAt;
        }

        Record(at, GroupEventKind.Committed, partition, 0, position);
    }

    private void Record(long at, GroupEventKind kind, int partition, long from, long to) =>
        _history.Record(new GroupEvent(at, kind, _actor, partition, from, to));

    private void Note(string line)
    {
        lock (_gate)
            File.AppendAllText(_log, $"{Name}: {line}\n");
    }
}
