<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE nvidia_smi_log SYSTEM "nvsmi_device_v12.dtd">
<nvidia_smi_log>
    <driver_version>535.54.03</driver_version>
    <attached_gpus>4</attached_gpus>
    <gpu id="00000000:41:00.0">
        <product_name>NVIDIA A100-SXM4-80GB</product_name>
        <mig_mode>
            <current_mig>Disabled</current_mig>
            <pending_mig>Disabled</pending_mig>
        </mig_mode>
        <mig_devices>
            None
        </mig_devices>
        <uuid>GPU-d8594bd4-0fc3-8595-e355-7c98138f3b95</uuid>
        <minor_number>0</minor_number>
    </gpu>
</nvidia_smi_log>
