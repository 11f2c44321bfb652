using CsCheck;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Tests.Disks;

/// <summary>Direct reads from real files. Without direct I/O, the same test covers the buffered fallback.</summary>
public sealed class DirectReadTests : IDisposable
{
    private const int BytesMax = 5 * IDiskFile.BlockBytes;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_read_of_any_position_and_length_returns_the_written_bytes()
    {
        var disk = new PosixDisk(_folder.Path) { AllowsDirectIo = true };
        var size = Gen.OneOf(Gen.Int[0, BytesMax], Gen.Int[0, 5].Select(static n => n * IDiskFile.BlockBytes));
        Gen.Select(size, size, size).ForAll(Check, runs: 100);

        void Check((int FileBytes, int Position, int Length) read)
        {
            var name = Guid.NewGuid().ToString("N");
            var written = Enumerable.Range(0, read.FileBytes).Select(static i => (byte)(i % 251)).ToArray();
            using var writer = disk.Open(name, DiskOpenMode.CreateNew);
            writer.Write(written, 0);
            using var reader = disk.Open(name, DiskOpenMode.ReadDirect);
            var buffer = new byte[read.Length];

            var count = reader.Read(buffer, read.Position);

            Assert.Equal(written.Skip(read.Position).Take(read.Length), buffer[..count]);
        }
    }
}
