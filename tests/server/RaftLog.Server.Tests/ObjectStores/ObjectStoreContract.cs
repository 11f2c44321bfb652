using RaftLog.Storage.Objects;

namespace RaftLog.Server.Tests.ObjectStores;

/// <summary>The behaviour that tiered storage needs from every store. Each test has a folder of its own.</summary>
public abstract class ObjectStoreContract
{
    private readonly string _folder = $"{Guid.NewGuid():N}/";

    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    protected abstract IObjectStore Store { get; }

    [Theory]
    [InlineData(1, 0, 1)]
    [InlineData(1000, 0, 1000)]
    [InlineData(1000, 999, 1)]
    [InlineData(17 << 20, (15 << 20) + 3, 1 << 20)]
    public async Task A_range_has_the_bytes_that_were_put(int size, int position, int length)
    {
        var buffer = new byte[size + 2];
        new Random(size).NextBytes(buffer);
        var content = buffer.AsMemory(1, size);

        await Store.PutAsync(_folder + "object", content, Token);

        var range = await ReadAsync("object", position, length);
        Assert.Equal(content.Span.Slice(position, length), range.AsSpan());
    }

    [Fact]
    public async Task A_repeated_put_replaces_the_object()
    {
        await PutAsync("object", 1, 2, 3);
        await PutAsync("object", 4, 5);

        Assert.Equal([4, 5], await ReadAsync("object", 0, 2));
        Assert.Equal([new("object", 2)], await ListAsync(""));
    }

    [Theory]
    [InlineData("absent", 0, 1)]
    [InlineData("absent/object", 0, 1)]
    [InlineData("object", 2, 2)]
    [InlineData("object", 3, 1)]
    [InlineData("object", 100, 1)]
    public async Task A_read_beyond_the_stored_bytes_is_a_permanent_error_of_the_object(
        string key,
        int position,
        int length
    )
    {
        await PutAsync("object", 1, 2, 3);

        var error = await Assert.ThrowsAsync<ObjectStoreException>(() => ReadAsync(key, position, length));

        Assert.True(error is { IsBadObject: true, IsPermanent: true }, error.Message);
    }

    [Fact]
    public async Task A_listing_has_the_direct_children_with_their_sizes()
    {
        foreach (var key in (string[])["a/x", "a/b/y", "a/b/c/z", "ab/x", "a/id=-_.0"])
            await PutAsync(key, 1, 2);

        Assert.Equal([new("b/", 0), new("id=-_.0", 2), new("x", 2)], await ListAsync("a/"));
        Assert.Empty(await ListAsync("absent/"));
        Assert.Contains(new StoredObject(_folder, 0), await Store.ListAsync("", Token));
    }

    [Fact]
    public async Task A_delete_is_idempotent_and_removes_only_its_object()
    {
        await PutAsync("object", 1);
        await PutAsync("object2", 1);

        await Store.DeleteAsync(_folder + "object", Token);
        await Store.DeleteAsync(_folder + "object", Token);

        Assert.Equal([new("object2", 1)], await ListAsync(""));
    }

    [Fact]
    [Slow(SlowBecause.Exhaustive)]
    public async Task A_listing_of_over_a_thousand_objects_is_complete()
    {
        var names = Enumerable.Range(0, 1100).Select(static i => $"{i:D4}").ToList();
        foreach (var batch in names.Chunk(16))
            await Task.WhenAll(batch.Select(name => PutAsync(name, 1)));

        Assert.Equal(names, (await ListAsync("")).Select(static child => child.Name));
    }

    private Task PutAsync(string key, params byte[] content) => Store.PutAsync(_folder + key, content, Token);

    private async Task<byte[]> ReadAsync(string key, int position, int length)
    {
        var bytes = new byte[length];
        await Store.ReadAsync(_folder + key, position, bytes, Token);
        return bytes;
    }

    private async Task<StoredObject[]> ListAsync(string folder) =>
        [
            .. (await Store.ListAsync(_folder + folder, Token)).OrderBy(
                static child => child.Name,
                StringComparer.Ordinal
            ),
        ];
}
