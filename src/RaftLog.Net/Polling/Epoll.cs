using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace RaftLog.Net.Polling;

/// <summary>A Linux epoll instance with edge-triggered sockets. Several threads may wait at once.</summary>
internal sealed partial class Epoll : IDisposable
{
    /// <summary>The key of the event that <see cref="Interrupt"/> raises.</summary>
    internal const int InterruptKey = 0;

    private const int CloseOnExec = 0x80000;
    private const int AddOperation = 1;
    private const int Interrupted = 4;
    private const int EdgeTriggered = 1 << 31;

    private readonly SafeFileHandle _epoll = Own(Create(CloseOnExec), "epoll_create1");
    private readonly SafeFileHandle _interrupt = Own(CreateEvent(0, CloseOnExec), "eventfd");

    /// <exception cref="IOException">The process has no file descriptor left.</exception>
    internal Epoll() => Add(_interrupt, (int)SocketEvents.Readable, InterruptKey);

    /// <summary>True on the platforms for which the layout of <c>epoll_event</c> is known.</summary>
    internal static bool IsSupported =>
        OperatingSystem.IsLinux() && RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.Arm64;

    /// <summary>The length of <c>epoll_event</c> in 32-bit words. The struct is packed only on x64.</summary>
    internal static int EventWords => RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 3 : 4;

    /// <summary>Decodes one of the events that <see cref="Wait"/> has stored.</summary>
    internal static (int Key, SocketEvents Events) Read(ReadOnlySpan<int> events, int index) =>
        (events[((index + 1) * EventWords) - 2], (SocketEvents)events[index * EventWords]);

    /// <summary>Watches a socket until it is closed.</summary>
    /// <exception cref="IOException">The user's limit of epoll watches is reached.</exception>
    internal void Add(SafeHandle socket, int key) =>
        Add(socket, (int)(SocketEvents.Readable | SocketEvents.Writable | SocketEvents.Closed) | EdgeTriggered, key);

    /// <summary>Blocks until there are events, and returns their number.</summary>
    internal int Wait(Span<int> events)
    {
        while (true)
        {
            if (WaitOnce(_epoll, events, events.Length / EventWords, timeoutMs: -1) is >= 0 and var count)
                return count;
            if (Marshal.GetLastPInvokeError() != Interrupted)
                throw Failure("epoll_wait");
        }
    }

    /// <summary>Ends all current and future waits.</summary>
    internal void Interrupt() => _ = WriteEvent(_interrupt, 1);

    public void Dispose()
    {
        _epoll.Dispose();
        _interrupt.Dispose();
    }

    private void Add(SafeHandle file, int events, int key)
    {
        Span<int> registration = [events, 0, 0, 0];
        registration[EventWords - 2] = key;
        if (Control(_epoll, AddOperation, file, registration) != 0)
            throw Failure("epoll_ctl");
    }

    private static SafeFileHandle Own(int descriptor, string call) =>
        descriptor >= 0
            ? new SafeFileHandle(descriptor, ownsHandle: true)
            : throw Failure(call, ". Raise the limit on open files (ulimit -n, LimitNOFILE).");

    private static IOException Failure(string call, string remedy = "") =>
        new($"{call} failed: {Marshal.GetLastPInvokeErrorMessage()}{remedy}");

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle epoll, int operation, SafeHandle file, Span<int> registration);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int WaitOnce(SafeFileHandle epoll, Span<int> events, int count, int timeoutMs);

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    private static partial int CreateEvent(uint value, int flags);

    [LibraryImport("libc", EntryPoint = "eventfd_write")]
    private static partial int WriteEvent(SafeFileHandle file, ulong value);
}
