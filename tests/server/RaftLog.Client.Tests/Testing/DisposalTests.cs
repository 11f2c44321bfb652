using System.Net;
using System.Net.Sockets;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Testing;

/// <summary>Runs alone, because other tests also start brokers.</summary>
[Collection(nameof(Alone))]
public sealed class DisposalTests
{
    [Fact]
    public async Task A_disposed_broker_leaves_no_thread_and_no_socket()
    {
        var address = await UseAndDisposeAsync();

        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await Assert.ThrowsAnyAsync<SocketException>(() =>
            socket.ConnectAsync(IPEndPoint.Parse(address), TestContext.Current.CancellationToken).AsTask()
        );
        await Waiting.UntilAsync(() => OwnThreads().Count == 0);
    }

    private static async Task<string> UseAndDisposeAsync()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { Topics = { ["orders"] = 3 } },
            TestContext.Current.CancellationToken
        );
        await broker.SendAsync("orders", "one");
        if (OperatingSystem.IsLinux())
            Assert.NotEmpty(OwnThreads());
        return broker.BootstrapServers;
    }

    /// <summary>The broker threads in this process, if the OS exposes thread names.</summary>
    private static List<string> OwnThreads()
    {
        const string Tasks = "/proc/self/task";
        if (!OperatingSystem.IsLinux())
            return [];
        var names = new List<string>();
        foreach (var thread in Directory.GetDirectories(Tasks))
        {
            try
            {
                var name = File.ReadAllText(Path.Combine(thread, "comm"));
                if (name.StartsWith("raftlog-", StringComparison.Ordinal))
                    names.Add(name.Trim());
            }
            catch (IOException)
            {
                // The thread exited during the listing.
            }
        }

        return names;
    }
}
