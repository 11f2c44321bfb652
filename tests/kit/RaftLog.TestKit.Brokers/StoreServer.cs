using Azure.Storage;
using Azure.Storage.Blobs;
using RaftLog.Azure;
using RaftLog.S3;
using RaftLog.Storage.Objects;
using RaftLog.TestKit.Processes;

namespace RaftLog.TestKit.Brokers;

/// <summary>
/// A SeaweedFS, Garage or Azurite process with one bucket and dummy keys. It listens on loopback, without telemetry.
/// </summary>
internal sealed class StoreServer : IDisposable
{
    private const string Bucket = "bucket";
    private const string AccessKey = "GK000000000000000000000000";
    private const string Region = "us-east-1";
    private const string Account = "account";

    private static readonly string SecretKey = new('0', 64);
    private static readonly TimeSpan StartMax = TimeSpan.FromMinutes(2);

    private readonly string _work = Directory.CreateTempSubdirectory("raftlog-store-").FullName;
    private readonly List<int> _ports = FreePorts.Take(8);
    private readonly string _program;
    private ChildProcess? _process;

    /// <param name="program">The path of <c>weed</c>, <c>garage</c> or <c>azurite-blob</c>.</param>
    internal StoreServer(string program)
    {
        // Nothing here uses the SDK's credential chain. These settings also keep the SDK away from the host's profile.
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        Environment.SetEnvironmentVariable("AWS_CONFIG_FILE", Path.Combine(_work, "none"));
        Environment.SetEnvironmentVariable("AWS_SHARED_CREDENTIALS_FILE", Path.Combine(_work, "none"));
        Environment.SetEnvironmentVariable("no_proxy", "127.0.0.1");
        _program = program;
        Store = Connect();
    }

    internal int Port => _ports[0];

    internal bool IsAzure => Path.GetFileName(_program) == "azurite-blob";

    /// <summary>A direct connection to the brokers' prefix.</summary>
    internal IObjectStore Store { get; }

    /// <summary>Returns the settings of a broker that reaches a store through a port.</summary>
    internal static string[] SettingsFor(int port, bool isAzure = false) =>
        isAzure
            ?
            [
                $"tiering.url=azure://{Account}/{Bucket}/prefix",
                $"tiering.endpoint=http://127.0.0.1:{port}/{Account}",
                $"tiering.secretKey={SecretKey}",
            ]
            :
            [
                $"tiering.url=s3://{Bucket}/prefix",
                $"tiering.endpoint=http://127.0.0.1:{port}",
                $"tiering.accessKey={AccessKey}",
                $"tiering.secretKey={SecretKey}",
            ];

    /// <summary>Connects to the server, by default with the right settings. The store is disposable.</summary>
    internal IObjectStore Connect(string bucket = Bucket, string accessKey = AccessKey, string? secretKey = null) =>
        IsAzure
            ? new AzureObjectStore(
                new(Account, bucket, "prefix/", $"http://127.0.0.1:{Port}/{Account}", () => secretKey ?? SecretKey)
            )
            : new S3ObjectStore(
                new(bucket, "prefix/", Region, $"http://127.0.0.1:{Port}", () => (accessKey, secretKey ?? SecretKey))
            );

    internal async Task StartAsync()
    {
        if (Path.GetFileName(_program) == "garage")
            StartGarage();
        else if (IsAzure)
            await StartAzuriteAsync();
        else
            StartSeaweed();
        if (!await Polling.UntilAsync(async () => await TryPutAsync(Store) is null, StartMax))
            throw new TimeoutException($"The store accepts no object: {await TryPutAsync(Store)}");
    }

    /// <summary>Adds or revokes a key of SeaweedFS, and waits until that has taken effect.</summary>
    internal async Task SetKeyAsync(string accessKey, string secretKey, bool isValid)
    {
        var change = isValid ? $"-access_key={accessKey} -secret_key={secretKey} -actions=Read,Write,List" : "-delete";
        RunSeaweedShell($"s3.configure -user={accessKey} {change} -apply");
        var store = Connect(accessKey: accessKey, secretKey: secretKey);
        using var connection = (IDisposable)store;
        if (!await Polling.UntilAsync(async () => await TryPutAsync(store) is null == isValid, StartMax))
            throw new TimeoutException($"The store has not applied the change of the key {accessKey}.");
    }

    public void Dispose()
    {
        ((IDisposable)Store).Dispose();
        _process?.Dispose();
        Directory.Delete(_work, recursive: true);
    }

    /// <summary>Writes an object. Returns the error message, or null.</summary>
    private static async Task<string?> TryPutAsync(IObjectStore store)
    {
        try
        {
            await store.PutAsync("ready", new byte[1], CancellationToken.None);
            return null;
        }
        catch (ObjectStoreException e)
        {
            return e.Message;
        }
    }

    private async Task StartAzuriteAsync()
    {
        Serve($"--blobHost 127.0.0.1 --blobPort {Port} --location . --silent --disableTelemetry");
        await new BlobContainerClient(
            new Uri($"http://127.0.0.1:{Port}/{Account}/{Bucket}"),
            new StorageSharedKeyCredential(Account, SecretKey),
            new BlobClientOptions(BlobClientOptions.ServiceVersion.V2025_01_05)
        ).CreateAsync();
    }

    private void StartSeaweed()
    {
        File.WriteAllText(
            Path.Combine(_work, "s3.json"),
            $$"""{"identities":[{"name":"test","credentials":[{"accessKey":"{{AccessKey}}","secretKey":"{{SecretKey}}"}],"actions":["Read","Write","List"]}]}"""
        );
        string[] services = ["s3", "master", "volume", "filer"];
        var ports = services.Select(
            (name, i) => $"-{name}.port={_ports[2 * i]} -{name}.port.grpc={_ports[(2 * i) + 1]}"
        );
        Serve(
            "server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -s3 -s3.ip.bind=127.0.0.1 -s3.port.iceberg=0 -s3.config=s3.json -master.telemetry=false "
                + $"-master.volumeSizeLimitMB=1024 -volume.max=64 -filer.localSocket={_work}/filer.sock -s3.localSocket={_work}/s3.sock {string.Join(' ', ports)}"
        );
        RunSeaweedShell($"s3.bucket.create -name {Bucket}");
    }

    private void RunSeaweedShell(string command) =>
        Run(
            $"shell -master=127.0.0.1:{_ports[2]}.{_ports[3]} -filer=127.0.0.1:{_ports[6]}.{_ports[7]}",
            command + "\n"
        );

    private void StartGarage()
    {
        File.WriteAllText(
            Path.Combine(_work, "garage.toml"),
            $"""
            metadata_dir = "{_work}/meta"
            data_dir = "{_work}/data"
            db_engine = "sqlite"
            replication_factor = 1
            rpc_bind_addr = "127.0.0.1:{_ports[1]}"
            rpc_public_addr = "127.0.0.1:{_ports[1]}"
            rpc_secret = "{SecretKey}"
            [s3_api]
            s3_region = "{Region}"
            api_bind_addr = "127.0.0.1:{Port}"
            """
        );
        Serve("-c garage.toml server");
        var node = Run("-c garage.toml node id -q").Split('@')[0];
        foreach (
            var command in (string[])
                [
                    $"layout assign -z test -c 50G {node}",
                    "layout apply --version 1",
                    $"bucket create {Bucket}",
                    $"key import --yes {AccessKey} {SecretKey}",
                    $"bucket allow --read --write {Bucket} --key {AccessKey}",
                ]
        )
            Run($"-c garage.toml {command}");
    }

    private void Serve(string arguments)
    {
        _process = CommandOf(arguments).Start(static _ => { }, static _ => { });
        var listeners = System.Net.NetworkInformation.IPGlobalProperties.GetIPGlobalProperties();
        if (
            !Polling.Until(
                () => _process.HasExited || listeners.GetActiveTcpListeners().Any(each => each.Port == Port),
                StartMax
            ) || _process.HasExited
        )
            throw new InvalidOperationException($"{_program} {arguments} does not listen.");
    }

    private string Run(string arguments, string input = "") => CommandOf(arguments).Run(StartMax, input).Output;

    private ProcessCommand CommandOf(string arguments) =>
        new([_program, .. arguments.Split(' ')])
        {
            WorkingDirectory = _work,
            Environment = { ["AZURITE_ACCOUNTS"] = $"{Account}:{SecretKey}" },
        };
}
