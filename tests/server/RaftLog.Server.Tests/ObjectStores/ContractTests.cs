using RaftLog.Storage.Objects;
using RaftLog.TestKit.Brokers;
using RaftLog.TestKit.Processes;

namespace RaftLog.Server.Tests.ObjectStores;

public sealed class MemoryContractTests : ObjectStoreContract
{
    protected override IObjectStore Store { get; } = new MemoryObjectStore();
}

public sealed class DirectoryContractTests : ObjectStoreContract, IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("raftlog-store-");

    protected override IObjectStore Store => new DirectoryObjectStore(_root.FullName);

    public void Dispose() => _root.Delete(recursive: true);
}

[Slow(SlowBecause.Processes)]
public sealed class SeaweedContractTests(SeaweedContractTests.Server server)
    : ServerContract(server),
        IClassFixture<SeaweedContractTests.Server>
{
    public sealed class Server() : ServerFixture("weed");
}

[Slow(SlowBecause.Processes)]
public sealed class GarageContractTests(GarageContractTests.Server server)
    : ServerContract(server),
        IClassFixture<GarageContractTests.Server>
{
    public sealed class Server() : ServerFixture("garage");
}

[Slow(SlowBecause.Processes)]
public sealed class AzuriteContractTests(AzuriteContractTests.Server server)
    : ServerContract(server),
        IClassFixture<AzuriteContractTests.Server>
{
    public sealed class Server() : ServerFixture("azurite-blob");
}

/// <summary>Adds the errors for wrong settings to the contract.</summary>
public abstract class ServerContract(ServerFixture fixture) : ObjectStoreContract
{
    protected override IObjectStore Store => fixture.Running.Store;

    [Fact]
    public Task A_missing_bucket_is_a_permanent_error_that_names_its_setting() =>
        AssertRejectedAsync(fixture.Running.Connect(bucket: "absent"), "tiering.url");

    [Fact]
    public async Task A_wrong_key_is_a_permanent_error_that_names_its_setting()
    {
        await AssertRejectedAsync(fixture.Running.Connect(secretKey: "AAAA"), "tiering.secretKey");
        if (!fixture.Running.IsAzure)
            await AssertRejectedAsync(fixture.Running.Connect(accessKey: "dummy"), "tiering.accessKey");
    }

    private static async Task AssertRejectedAsync(IObjectStore store, string setting)
    {
        using var connection = (IDisposable)store;
        var error = await Assert.ThrowsAsync<ObjectStoreException>(() => store.PutAsync("key", new byte[1], Token));
        Assert.True(error is { IsPermanent: true, IsBadObject: false }, error.Message);
        Assert.Contains(setting, error.Message, StringComparison.Ordinal);
    }
}

/// <summary>Runs a store's server for a test class, whose tests are skipped if the server is not installed.</summary>
public abstract class ServerFixture(string program) : IAsyncLifetime
{
    private readonly StoreServer? _server = Programs.Find(program) is { } path ? new(path) : null;

    internal StoreServer Running
    {
        get
        {
            MissingTools.Require(_server is not null, $"{program} is not installed; .ci/run full installs it");
            return _server;
        }
    }

    public async ValueTask InitializeAsync() => await (_server?.StartAsync() ?? Task.CompletedTask);

    public ValueTask DisposeAsync()
    {
        _server?.Dispose();
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }
}
