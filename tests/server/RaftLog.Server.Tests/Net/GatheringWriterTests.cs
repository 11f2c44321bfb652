using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using RaftLog.Net;

namespace RaftLog.Server.Tests.Net;

public sealed class GatheringWriterTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_single_segment_that_the_kernel_accepts_only_in_part_arrives_whole()
    {
        await using var ends = await Ends.ConnectAsync();
        var bytes = new byte[16 << 20];
        new Random(1).NextBytes(bytes);
        using var sender = new SegmentSender(callBytesMax: bytes.Length);

        var sending = sender.SendAsync(ends.Socket, [bytes]);

        var received = await ends.ReceiveAsync(bytes.Length);
        await sending;
        Assert.True(received.AsSpan().SequenceEqual(bytes));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Small_and_large_parts_arrive_byte_for_byte_in_order(int seed)
    {
        await using var ends = await Ends.ConnectAsync();
        var random = new Random(seed);
        var expected = new ArrayBufferWriter<byte>();
        var reading = new List<byte[]>();

        for (var flush = 0; flush < 20; flush++)
        {
            // More parts than one call takes, and more bytes than one block.
            for (var i = random.Next(3 * SegmentSender.CallSegmentsMax); i >= 0; i--)
            {
                var part = new byte[
                    random.Next(2) == 0 ? random.Next(200) : random.Next(2 * GatheringWriter.ReferenceBytesMin)
                ];
                random.NextBytes(part);
                expected.Write(part);
                if (random.Next(2) == 0)
                    ends.Writer.Write(part);
                else
                    ends.Writer.WriteReference(part);
            }

            var bytes = (int)ends.Writer.UnflushedBytes;
            var received = ends.ReceiveAsync(bytes);
            Assert.False((await ends.Writer.FlushAsync(Stop)).IsCompleted);
            Assert.Equal(0, ends.Writer.UnflushedBytes);
            Assert.Equal(0, ends.Blocks.Rented);
            reading.Add(await received);
        }

        Assert.Equal(expected.WrittenSpan, reading.SelectMany(static bytes => bytes).ToArray());
    }

    [Fact]
    public async Task A_flush_completes_only_when_the_kernel_has_accepted_all_bytes()
    {
        await using var ends = await Ends.ConnectAsync();
        var large = Enumerable.Range(0, 100).Select(static i => Enumerable.Repeat((byte)i, 1 << 20).ToArray()).ToList();
        foreach (var part in large)
        {
            ends.Writer.Write("head"u8);
            ends.Writer.WriteReference(part);
        }

        var flush = ends.Writer.FlushAsync(Stop);

        Assert.False(flush.IsCompleted, "a hundred MiB went where nobody reads");
        Assert.Equal(1, ends.Blocks.Rented);
        var first = await ends.ReceiveAsync(4 + (1 << 20));
        Assert.Equal("head"u8, first.AsSpan(0, 4));
        var rest = ends.ReceiveAsync(99 * (4 + (1 << 20)));
        Assert.False((await flush).IsCompleted);
        Assert.Equal(0, ends.Blocks.Rented);

        // The caller may now reuse the referenced buffers, even if the receiver has not read the data.
        foreach (var part in large)
            Array.Fill(part, (byte)0xDD);
        var received = await rest;
        for (var i = 1; i < 100; i++)
        {
            var part = received.AsSpan((i - 1) * (4 + (1 << 20)), 4 + (1 << 20));
            Assert.Equal("head"u8, part[..4]);
            Assert.Equal(-1, part[4..].IndexOfAnyExcept((byte)i));
        }
    }

    [Fact]
    public async Task Aborting_the_connection_ends_the_flush_and_releases_all_buffers()
    {
        await using var ends = await Ends.ConnectAsync();
        ends.Writer.Write("head"u8);
        for (var i = 0; i < 100; i++)
            ends.Writer.WriteReference(new byte[1 << 20]);
        var flush = ends.Writer.FlushAsync(Stop);
        Assert.False(flush.IsCompleted);

        ends.Socket.Dispose();

        Assert.True((await flush).IsCompleted);
        Assert.Equal(0, ends.Blocks.Rented);
        ends.Writer.Write("more"u8);
        Assert.True((await ends.Writer.FlushAsync(Stop)).IsCompleted);
        Assert.Equal(0, ends.Blocks.Rented);
    }

    [Fact]
    public async Task A_client_that_goes_away_in_the_middle_ends_the_flush()
    {
        await using var ends = await Ends.ConnectAsync();
        for (var i = 0; i < 100; i++)
            ends.Writer.WriteReference(new byte[1 << 20]);
        var flush = ends.Writer.FlushAsync(Stop);

        ends.Client.Close(timeout: 0);

        Assert.True((await flush).IsCompleted);
    }

    [Fact]
    public async Task Unflushed_data_is_not_sent_and_completion_reaches_the_pipe()
    {
        await using var ends = await Ends.ConnectAsync();
        ends.Writer.Write("sent"u8);
        await ends.Writer.FlushAsync(Stop);
        ends.Writer.Write("never sent"u8);
        ends.Writer.WriteReference(new byte[10_000]);
        Assert.Equal(1, ends.Blocks.Rented);

        await ends.Writer.CompleteAsync();

        Assert.Equal(0, ends.Blocks.Rented);
        var end = await ends.Pipe.Reader.ReadAsync(Stop);
        Assert.True(end is { IsCompleted: true, Buffer.IsEmpty: true });
        ends.Socket.Shutdown(SocketShutdown.Send);
        var received = await ends.ReceiveAsync(4);
        Assert.Equal("sent"u8, received);
        Assert.Equal(0, await ends.Client.ReceiveAsync(new byte[1], Stop));
    }

    /// <summary>Two ends of a connection, of which one is written to.</summary>
    private sealed class Ends : IAsyncDisposable
    {
        private Ends(Socket client, Socket socket)
        {
            Client = client;
            Socket = socket;
            Writer = new GatheringWriter(send => send.SendAsync(socket), Pipe.Writer, Blocks, new GatheringWriters());
        }

        internal Socket Client { get; }

        internal Socket Socket { get; }

        internal Pipe Pipe { get; } = new();

        internal CountingPool Blocks { get; } = new();

        internal GatheringWriter Writer { get; }

        internal static async Task<Ends> ConnectAsync()
        {
            using var listener = new Socket(SocketType.Stream, ProtocolType.Tcp);
            listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            listener.Listen();
            var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await client.ConnectAsync(listener.LocalEndPoint!, Stop); // bound
            return new Ends(client, await listener.AcceptAsync(Stop));
        }

        internal async Task<byte[]> ReceiveAsync(int bytes)
        {
            var received = new byte[bytes];
            using var stream = new NetworkStream(Client);
            await stream.ReadExactlyAsync(received, Stop);
            return received;
        }

        public async ValueTask DisposeAsync()
        {
            await Writer.CompleteAsync();
            Client.Dispose();
            Socket.Dispose();
        }
    }

    private sealed class CountingPool : MemoryPool<byte>
    {
        private readonly SocketBlockPool _pool = new();
        private int _rented;

        internal int Rented => Volatile.Read(ref _rented);

        public override int MaxBufferSize => _pool.MaxBufferSize;

        public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
        {
            Interlocked.Increment(ref _rented);
            return new Counted(this, _pool.Rent(minBufferSize));
        }

        protected override void Dispose(bool disposing) => _pool.Dispose();

        private sealed class Counted(CountingPool pool, IMemoryOwner<byte> block) : IMemoryOwner<byte>
        {
            public Memory<byte> Memory => block.Memory;

            public void Dispose()
            {
                block.Memory.Span.Fill(0xDD);
                block.Dispose();
                Interlocked.Decrement(ref pool._rented);
            }
        }
    }
}
