<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE nvidia_smi_log SYSTEM "nvsmi_device_v12.dtd">
<nvidia_smi_log>
    <driver_version>535.54.03</driver_version>
    <attached_gpus>4</attached_gpus>
    <gpu id="00000000:01:00.0">
        <product_name>NVIDIA A100-SXM4-80GB</product_name>
        <mig_mode>
            <current_mig>Enabled</current_mig>
            <pending_mig>Enabled</pending_mig>
        </mig_mode>
        <mig_devices>
            <mig_device>
                <index>0</index>
                <gpu_instance_id>3</gpu_instance_id>
                <compute_instance_id>0</compute_instance_id>
                <fb_memory_usage>
                    <total>19968 MiB</total>
                </fb_memory_usage>
            </mig_device>
            <mig_device>
                <index>1</index>
                <gpu_instance_id>4</gpu_instance_id>
                <compute_instance_id>0</compute_instance_id>
                <fb_memory_usage>
                    <total>19968 MiB</total>
                </fb_memory_usage>
            </mig_device>
            <mig_device>
                <index>2</index>
                <gpu_instance_id>5</gpu_instance_id>
                <compute_instance_id>0</compute_instance_id>
                <fb_memory_usage>
                    <total>19968 MiB</total>
                </fb_memory_usage>
            </mig_device>
            <mig_device>
                <index>3</index>
                <gpu_instance_id>6</gpu_instance_id>
                <compute_instance_id>0</compute_instance_id>
                <fb_memory_usage>
                    <total>19968 MiB</total>
                </fb_memory_usage>
            </mig_device>
        </mig_devices>
        <uuid>GPU-513536b6-7d19-9063-b049-1e69664bb298</uuid>
        <minor_number>1</minor_number>
    </gpu>
</nvidia_smi_log>
