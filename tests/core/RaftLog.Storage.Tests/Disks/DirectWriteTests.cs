using CsCheck;
using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;

namespace RaftLog.Storage.Tests.Disks;

/// <summary>Direct writes to real files. Without direct I/O, the same tests cover the buffered fallback.</summary>
public sealed class DirectWriteTests : IDisposable
{
    private const int Block = IDiskFile.BlockBytes;

    private readonly TemporaryFolder _folder = new();
    private readonly PosixDisk _disk;

    public DirectWriteTests() => _disk = new PosixDisk(_folder.Path) { AllowsDirectIo = true };

    private enum Step
    {
        DirectToBlockEnd,
        DirectUnaligned,
        Buffered,
        Truncate,
        Read,
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Any_mix_of_direct_and_buffered_calls_leaves_the_bytes_of_plain_writes()
    {
        var lengths = Gen.Frequency((9, Gen.Int[1, 3 * Block]), (1, Gen.Int[1, 3 * DirectBuffers.BufferBytes]));
        Gen.Select(Gen.Enum<Step>(), lengths, Gen.Int[0, 2 * Block]).Array[1, 12].ForAll(Run, runs: 40);

        void Run((Step Step, int Length, int Back)[] steps)
        {
            var name = Guid.NewGuid().ToString("N");
            using var file = _disk.Open(name, DiskOpenMode.CreateNew);
            using var model = new MemoryStream();
            foreach (var (step, length, back) in steps)
            {
                var position = model.Position = Math.Max(0, model.Length - back);
                var padding = step == Step.DirectToBlockEnd ? IDiskFile.BytesToBlockEnd(position + length) : 0;
                var bytes = Pattern(length + padding, seed: back);
                if (step == Step.Read)
                {
                    Assert.Equal(model.ToArray(), ReadAll(file));
                }
                else if (step == Step.Truncate)
                {
                    file.SetLength(position);
                    model.SetLength(position);
                }
                else
                {
                    model.Write(bytes);
                    ReadOnlyMemory<byte>[] pieces = [bytes.AsMemory(0, length / 2), bytes.AsMemory(length / 2)];
                    if (step == Step.Buffered)
                        file.Write(pieces, position);
                    else
                        file.WriteDirect(pieces, position);
                }
            }

            file.SyncData();
            using var reopened = _disk.Open(name, DiskOpenMode.Read);
            Assert.Equal(model.ToArray(), ReadAll(reopened));
        }
    }

    [Fact]
    public void Only_writes_that_bypass_the_page_cache_are_reported()
    {
        Assert.SkipUnless(DirectWriter.IsSupported, "Needs O_DIRECT.");
        List<long> reported = [];
        var disk = new PosixDisk(_folder.Path) { AllowsDirectIo = true, OnDirectWrite = reported.Add };
        using var file = disk.Open("file", DiskOpenMode.CreateNew);

        file.WriteDirect([new byte[100]], 0);
        file.WriteDirect([new byte[Block - 100]], 100);
        file.Write(new byte[Block], Block);

        Assert.Equal([Block - 100], reported);
    }

    [Fact]
    public async Task A_concurrent_reader_sees_every_completed_append()
    {
        const int AppendBytes = 1500;
        var expected = Pattern(400 * AppendBytes, seed: 1);
        using var file = _disk.Open("f", DiskOpenMode.CreateNew);
        var written = 0;
        var writer = Task.Run(
            () =>
            {
                for (var end = AppendBytes; end <= expected.Length; end += AppendBytes)
                {
                    file.WriteDirect(
                        [expected.AsMemory(written..end), new byte[IDiskFile.BytesToBlockEnd(end)]],
                        written
                    );
                    Volatile.Write(ref written, end);
                }
            },
            TestContext.Current.CancellationToken
        );

        var last = new byte[AppendBytes];
        for (var seen = 0; seen < expected.Length && !writer.IsFaulted; await Task.Yield())
        {
            if (Volatile.Read(ref written) == seen)
                continue;
            seen = Volatile.Read(ref written);
            Assert.Equal(AppendBytes, file.Read(last, seen - AppendBytes));
            Assert.Equal(expected[(seen - AppendBytes)..seen], last);
        }

        await writer;
    }

    [Fact]
    public void A_write_is_buffered_while_the_file_is_being_read()
    {
        Assert.SkipUnless(DirectWriter.IsSupported, "needs O_DIRECT");
        using var handle = File.OpenHandle(Path.Combine(_folder.Path, "f"), FileMode.CreateNew, FileAccess.ReadWrite);
        var isBeingRead = false;
        var writer = new DirectWriter(handle, () => isBeingRead, onWritten: null);
        Assert.SkipUnless(writer.TryWrite([new byte[Block]], 0), "the temporary folder has no direct I/O");

        isBeingRead = true;

        Assert.False(writer.TryWrite([new byte[Block]], Block));
        Assert.Equal(Block, RandomAccess.GetLength(handle));
    }

    [Fact]
    public void A_follower_log_with_large_and_small_appends_is_recovered_whole()
    {
        var options = new LogOptions { SegmentBytes = 2 << 20 };
        var log = new LogHarness(_disk, options, tailBytes: 0);
        log.Log.KeepWritesCached(false);
        foreach (var valueBytes in (int[])[200_000, 700_001, 20, 150_000, 150_000, 5000, 900_000])
        {
            log.AppendData(term: 1, valueBytes: valueBytes, fill: (byte)valueBytes);
            log.Flush();
        }

        log.Log.TruncateFrom(new LogIndex(5));
        log.AppendData(term: 2, valueBytes: 300_000, fill: 2);
        log.Roll();
        log.AppendData(term: 2, valueBytes: 300_000, fill: 3);
        log.Flush();
        var contents = log.Contents();
        log.Log.Discard();

        var recovered = new LogHarness(_disk, options);
        Assert.Equal((RecoveryOutcome.Clean, 6), (recovered.Recovered.Outcome, contents.Count));
        Assert.Equal(contents, recovered.Contents());
        recovered.Log.Discard();
    }

    private static byte[] Pattern(int length, int seed)
    {
        var bytes = new byte[length];
        for (var i = 0; i < length; i++)
            bytes[i] = (byte)(((i + seed) % 251) + 1);
        return bytes;
    }

    private static byte[] ReadAll(IDiskFile file)
    {
        var bytes = new byte[file.Length];
        Assert.Equal(bytes.Length, file.Read(bytes, 0));
        return bytes;
    }
}
