using System.Reflection;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Tests.Threading;

/// <summary>
/// Only an <see cref="IoLock"/> is held during disk I/O. <see cref="NonBlockingWatch"/> checks the other half of the
/// rule: no pump, tick or socket thread takes such a lock.
/// </summary>
public sealed class IoLockTests
{
    [Fact]
    public void The_broker_holds_no_ordinary_lock_during_disk_io()
    {
        var assemblies = new HashSet<Assembly>();
        Add(typeof(BrokerServer).Assembly);

        var violations = FindIoUnderLocks(new CallGraph(assemblies));

        Assert.True(violations.Count == 0, $"Use an IoLock, or move the I/O:\n{string.Join('\n', violations)}");

        void Add(Assembly assembly)
        {
            if (!assemblies.Add(assembly))
                return;
            foreach (var name in assembly.GetReferencedAssemblies())
            {
                if (name.Name!.StartsWith("RaftLog.", StringComparison.Ordinal))
                    Add(Assembly.Load(name));
            }
        }
    }

    [Fact]
    public void The_check_finds_indirect_io_under_both_kinds_of_ordinary_lock()
    {
        var violations = FindIoUnderLocks(new CallGraph([typeof(Sample).Assembly]));

        Assert.Equal(
            ["Sample.UnderLock > Sample.Sync > IDisk.SyncDirectory", "Sample.UnderMonitor > IoLock.EnterScope"],
            violations
                .Where(static path => path.StartsWith("Sample.", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
        );
    }

    /// <summary>Returns a chain of calls for each ordinary lock under which the disk can be reached.</summary>
    private static List<string> FindIoUnderLocks(CallGraph graph)
    {
        MethodBase[] blocking =
        [
            .. typeof(IDisk)
                .GetMethods()
                .Concat(typeof(IDiskFile).GetMethods())
                .Where(static method => !method.IsStatic),
            typeof(IoLock).GetMethod(nameof(IoLock.Enter))!,
            typeof(IoLock).GetMethod(nameof(IoLock.EnterScope))!,
        ];

        // A broker's scheduler runs jobs on other threads; only simulations run them inline. A pump is a
        // NonBlockingScope, so its calls are checked at run time.
        var paths = graph.PathsTo(blocking, except: static method =>
            method.DeclaringType == typeof(InlineIoScheduler) || method.DeclaringType!.Name == "ReplicaPump"
        );
        return
        [
            .. from method in graph.Methods
            where method.DeclaringType != typeof(IoLock)
            from held in LockedRanges(method, graph.CallsOf(method))
            from call in graph.CallsOf(method)
            where call.Offset > held.Start && call.Offset < held.End && paths.ContainsKey(call.Callee)
            select string.Join(
                " > ",
                Chain(call.Callee).Prepend(method).Select(static each => $"{each.DeclaringType!.Name}.{each.Name}")
            ),
        ];

        IEnumerable<MethodBase> Chain(MethodBase? method)
        {
            for (; method is not null; method = paths[method])
                yield return method;
        }
    }

    /// <summary>
    /// A lock statement ends with its try block. That block begins after <c>Lock.EnterScope</c>, but before
    /// <c>Monitor.Enter</c>. A lock that is taken in another way counts as held for the rest of the method.
    /// </summary>
    private static IEnumerable<(int Start, int End)> LockedRanges(
        MethodBase method,
        IEnumerable<(int Offset, MethodBase Callee)> calls
    )
    {
        foreach (
            var (offset, callee) in calls.Where(static call =>
                call.Callee.Name.Contains("Enter", StringComparison.Ordinal)
            )
        )
        {
            if (callee.DeclaringType != typeof(Lock) && callee.DeclaringType != typeof(Monitor))
                continue;
            var blocks = method
                .GetMethodBody()!
                .ExceptionHandlingClauses.Where(static block => block.Flags == ExceptionHandlingClauseOptions.Finally);
            var block = (callee.DeclaringType.Name, callee.Name) switch
            {
                (nameof(Lock), nameof(Lock.EnterScope)) => blocks
                    .Where(each => each.TryOffset > offset)
                    .MinBy(static each => (each.TryOffset, -each.TryLength)),
                (nameof(Monitor), nameof(Monitor.Enter)) => blocks
                    .Where(each => each.TryOffset <= offset && offset < each.HandlerOffset)
                    .MinBy(static each => each.TryLength),
                _ => null,
            };
            yield return (offset, block?.HandlerOffset ?? int.MaxValue);
        }
    }

    private sealed class Sample(IDisk disk, IoLock ioLock)
    {
        private readonly Lock _lock = new();
        private readonly object _monitor = new();

        internal int Count { get; private set; }

        internal void UnderLock()
        {
            lock (_lock)
                Sync();
        }

        internal void UnderMonitor()
        {
            lock (_monitor)
            {
                using (ioLock.EnterScope())
                    Count++;
            }
        }

        internal void AfterLock()
        {
            lock (_lock)
                Count++;
            using (ioLock.EnterScope())
                Sync();
        }

        private void Sync() => disk.SyncDirectory("");
    }
}
